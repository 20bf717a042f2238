package io.actd.actors.watch;

import io.actd.actors.watch.DeferredWatchResponse.Extent;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.persistence.mvcc.read.HistoryReader;
import io.actd.persistence.mvcc.read.HistoryReader.Span;
import io.actd.protocol.api.WatchResponse;
import org.jspecify.annotations.Nullable;

/**
 * Divides the events that one watch gets of one revision into {@link DeferredWatchResponse}s: a single one, or several
 * if the watch has {@code fragment} (spec W-15, W-18). It keeps sizes only. One thread at a time.
 */
final class RevisionFragmenter implements AutoCloseable {
    private final HistoryReader reader;
    private final WatchSpec spec;
    private final WatchResponse head;
    private final WatchSettings settings;
    /** The part of the revision that is not measured yet; null until it is located. */
    private @Nullable Span rest;
    /** The events that were measured and are in no response yet. */
    private @Nullable Extent pending;

    /** Protects the revision from compaction until it is closed. Does no I/O. */
    RevisionFragmenter(WatchSource source, WatchSpec spec, long revision, WatchSettings settings) {
        this.reader = source.store().get().reader().history(revision, spec.prevKv());
        this.spec = spec;
        this.head = WatchResponses.head(source.headers().at(revision), spec.id());
        this.settings = settings;
        reader.pin();
    }

    /** Returns whether all responses were returned. */
    boolean isDone() {
        return rest != null && rest.isEmpty();
    }

    /** Reads one page; blocking I/O. Returns the next response if the page completes one. */
    @Nullable
    DeferredWatchResponse measure() {
        long revision = head.getHeader().getRevision();
        var fragment = head.toBuilder().setFragment(true).build();
        var span = rest == null ? reader.locate(revision, spec.range()) : rest;
        var page = reader.read(
                span, event -> spec.fieldBytes(event, reader), settings.page().bytes());
        for (var change : page.changes()) {
            long bytes = change.bytes();
            var before = pending;
            if (before == null) {
                pending = new Extent(change.sub(), change.sub(), 1, bytes);
            } else if (spec.fragment()
                    && fragment.getSerializedSize() + before.fieldBytes() + bytes
                            >= settings.response().fragmentBytes()) {
                rest = new Span(new ReadRevision(revision, change.sub()), span.to());
                pending = null;
                return new DeferredWatchResponse(reader, spec, fragment, before);
            } else {
                pending = new Extent(before.firstSub(), change.sub(), before.events() + 1, before.fieldBytes() + bytes);
            }
        }
        rest = page.rest();
        return isDone() && pending != null ? new DeferredWatchResponse(reader, spec, head, pending) : null;
    }

    @Override
    public void close() {
        reader.close();
    }
}
