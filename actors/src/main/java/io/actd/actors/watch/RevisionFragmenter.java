package io.actd.actors.watch;

import com.google.protobuf.CodedOutputStream;
import io.actd.actors.watch.DeferredWatchResponse.Extent;
import io.actd.persistence.mvcc.RevisionReader;
import io.actd.protocol.api.WatchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Divides the events that one watch gets of one revision into {@link DeferredWatchResponse}s: a single one, or several if the watch has
 * {@code fragment} (spec W-15, W-18). It keeps sizes only. One thread at a time.
 */
final class RevisionFragmenter implements AutoCloseable {
    private final RevisionReader reader;
    private final WatchSpec spec;
    private final WatchResponse fragment;
    private final WatchSettings settings;
    private int nextSub;
    /** The events that were measured and are in no response yet. */
    private @Nullable Extent pending;

    /** @param head the response without events */
    RevisionFragmenter(RevisionReader reader, WatchSpec spec, WatchResponse head, WatchSettings settings) {
        this.reader = reader;
        this.spec = spec;
        this.fragment = head.toBuilder().setFragment(true).build();
        this.settings = settings;
    }

    /** Whether all responses were returned. */
    boolean isDone() {
        return nextSub == RevisionReader.END;
    }

    /** Reads one page; blocking I/O. Returns the next response if the page completes one. */
    @Nullable
    DeferredWatchResponse measure() {
        var page = reader.read(nextSub, settings.page().bytes());
        for (var change : page.changes()) {
            if (!spec.wants(change.event())) continue;
            long bytes =
                    (long) CodedOutputStream.computeUInt32Size(WatchResponse.EVENTS_FIELD_NUMBER, change.sizeBytes())
                            + change.sizeBytes();
            var before = pending;
            if (before == null) {
                pending = new Extent(change.sub(), change.sub(), 1, bytes);
            } else if (spec.fragment()
                    && fragment.getSerializedSize() + before.fieldBytes() + bytes
                            >= settings.response().fragmentBytes()) {
                nextSub = change.sub();
                pending = null;
                return new DeferredWatchResponse(reader, spec, fragment, before);
            } else {
                pending = new Extent(before.firstSub(), change.sub(), before.events() + 1, before.fieldBytes() + bytes);
            }
        }
        nextSub = page.nextSub();
        if (!isDone() || pending == null) return null;
        return new DeferredWatchResponse(
                reader, spec, fragment.toBuilder().clearFragment().build(), pending);
    }

    @Override
    public void close() {
        reader.close();
    }
}
