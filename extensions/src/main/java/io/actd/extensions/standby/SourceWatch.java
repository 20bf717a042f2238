package io.actd.extensions.standby;

import io.actd.extensions.standby.source.Sender;
import io.actd.extensions.standby.source.SourceTransport;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** A watch of all keys of the source, on a stream of its own. Confined to the actor of an {@link Attempt}. */
final class SourceWatch implements AutoCloseable {
    final long startRevision;

    private final Attempt attempt;
    private final ResponseReader reader;
    private CompletionStage<Void> served = Stages.done();
    private @Nullable WatchResponse created;
    private boolean hasEvents;
    private boolean needsBytes;

    SourceWatch(Attempt attempt, SourceTransport.Connection connection, Sender sender, long startRevision) {
        this.attempt = attempt;
        this.startRevision = startRevision;
        var decoder = new ResponseDecoder(
                WatchResponse.EVENTS_FIELD_NUMBER,
                length -> attempt.member.checks.requireEntrySize("a key-value", length));
        this.reader = new ResponseReader(attempt, connection.open(WatchGrpc.getWatchMethod(), sender), decoder);
        var request = WatchRequest.newBuilder();
        request.getCreateRequestBuilder()
                .setKey(SourceMember.ZERO)
                .setRangeEnd(SourceMember.ZERO)
                .setStartRevision(startRevision);
        reader.send(request.build(), false);
    }

    /**
     * Cancels the watch as soon as its first events begin to arrive, so that the source prepares no further ones. The
     * rest of that response stays with the source until it is read.
     */
    void cancelOnceServed() {
        served = attempt.repeat(() -> {
            if (created == null && reader.next() instanceof ResponseDecoder.End end) {
                created = parse(end);
                requireActive(created);
            }
            if (created == null || !reader.isInResponse()) return fill().thenApply(filled -> true);
            var cancel = WatchRequest.newBuilder();
            cancel.getCancelRequestBuilder().setWatchId(created.getWatchId());
            reader.send(cancel.build(), false);
            return Stages.of(false);
        });
    }

    /** Completes when {@link #cancelOnceServed} has done its work, and the events may be read. */
    CompletionStage<Void> served() {
        return served;
    }

    /** Returns the next event or the end of a response, or null if it {@link #needsBytes}. */
    ResponseDecoder.@Nullable Part next() {
        var part = reader.next();
        needsBytes = part == null;
        hasEvents |= part instanceof ResponseDecoder.Element;
        return part;
    }

    boolean needsBytes() {
        return needsBytes;
    }

    CompletionStage<?> fill() {
        needsBytes = false;
        return reader.fill().thenAccept(isOpen -> StandbyException.throwIf(!isOpen, "the source has ended the watch"));
    }

    boolean hasEvents() {
        return hasEvents;
    }

    Duration silence() {
        return reader.silence();
    }

    static Event parse(ResponseDecoder.Element event) {
        return ResponseDecoder.parse(Event.parser(), event.bytes());
    }

    static WatchResponse parse(ResponseDecoder.End response) {
        return ResponseDecoder.parse(WatchResponse.parser(), response.otherFields());
    }

    static void requireActive(WatchResponse response) {
        StandbyException.throwIf(
                response.getCanceled(), "the source has canceled the watch: " + response.getCancelReason());
    }

    @Override
    public void close() {
        reader.close();
    }
}
