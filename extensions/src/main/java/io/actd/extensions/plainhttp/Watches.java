package io.actd.extensions.plainhttp;

import io.actd.grpc.call.Exchanges;
import io.actd.grpc.call.Metadata;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.requests.GrpcStatus;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.service.RpcMethods;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.NotUsed;
import org.apache.pekko.japi.pf.PFBuilder;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/**
 * Watches the range of a request, for a blocking read or as server-sent events.
 *
 * @param keepAliveInterval how long an event stream may be silent
 */
record Watches(Calls calls, Duration keepAliveInterval) {
    private static final ByteString EVENT_END = ByteString.fromString("\n\n");
    private static final ByteString KEEP_ALIVE = ByteString.fromString(": keep-alive\n\n");

    /**
     * Completes when the range has changed after the revision, when a compaction hides whether it has, or after {@code wait}.
     * The watch is cancelled when its client has gone.
     */
    CompletionStage<Done> awaitChange(PlainRequest request, Metadata metadata, long revision, Duration wait) {
        var running = open(request, metadata, revision, false)
                .take(1)
                .takeWithin(wait)
                .viaMat(KillSwitches.single(), Keep.right())
                .toMat(Sink.ignore(), Keep.both())
                .run(calls.materializer());
        request.http().getAttribute(Exchanges.LIFETIME).ifPresent(exchange -> exchange.cancelled()
                .thenRun(() -> running.first().abort(new RpcException(GrpcStatus.CONTEXT_CANCELED))));
        return running.second().exceptionally(failure -> {
            var error = RpcException.of(failure);
            if (!error.is(EtcdError.COMPACTED)) throw error;
            return Done.getInstance();
        });
    }

    /** Returns the event stream of the changes after the revision, once the watch is created. */
    CompletionStage<Source<ByteString, NotUsed>> events(PlainRequest request, Metadata metadata, long revision) {
        // The first ID lets a client resume even if it is cut off before the first change.
        var start = Source.single(ByteString.fromString(EventEncoding.id(revision)));
        // Only bytes may be read ahead: asking for the next message frees the memory and the store's data of the
        // current one.
        var bytes = open(request, metadata, revision, true)
                .flatMapConcat(message -> isCreated(message) ? start : message.chunks(new EventEncoding()));
        return calls.begin(bytes, request.http()).thenApply(this::withKeepAliveAndError);
    }

    /** Adds comments, and the failure as a last event. Both are left out in the middle of an event, which they would corrupt. */
    private Source<ByteString, NotUsed> withKeepAliveAndError(Source<ByteString, NotUsed> events) {
        var tail = new AtomicReference<>(EVENT_END);
        UnaryOperator<ByteString> ifBetweenEvents =
                bytes -> EVENT_END.equals(tail.get()) ? bytes : ByteString.emptyByteString();
        return events.keepAlive(keepAliveInterval, ByteString::emptyByteString)
                .map(bytes -> {
                    if (bytes.isEmpty()) return ifBetweenEvents.apply(KEEP_ALIVE);
                    tail.updateAndGet(
                            before -> before.concat(bytes).takeRight(2).compact());
                    return bytes;
                })
                .recover(new PFBuilder<Throwable, ByteString>()
                        .matchAny(failure -> ifBetweenEvents.apply(ByteString.fromString("event: error\ndata: "
                                + RpcException.of(failure).status().message() + "\n\n")))
                        .build());
    }

    /**
     * The source fails if the watch is cancelled.
     *
     * @param notifications whether it also has the responses without events: the first one, and progress notifications
     */
    private Source<ResponseBody, NotUsed> open(
            PlainRequest request, Metadata metadata, long revision, boolean notifications) {
        var create = WatchCreateRequest.newBuilder()
                .setKey(request.rangeStart())
                .setRangeEnd(request.rangeEnd())
                .setStartRevision(revision + 1)
                .setProgressNotify(notifications);
        metadata.add("hasleader", "true"); // a member that is cut off must not look like one where nothing changes
        var watch = WatchRequest.newBuilder().setCreateRequest(create).build();
        return calls.stream(RpcMethods.WATCH, watch, metadata.caller(request.http()))
                .map(Watches::failIfCancelled)
                .filter(message -> notifications || !isCreated(message));
    }

    private static boolean isCreated(ResponseBody message) {
        return message.message() instanceof WatchResponse response && response.getCreated();
    }

    private static ResponseBody failIfCancelled(ResponseBody message) {
        if (!(message.message() instanceof WatchResponse response) || !response.getCanceled()) return message;
        if (response.getCompactRevision() != 0) throw new RpcException(EtcdError.COMPACTED);
        throw new RpcException(Stream.of(EtcdError.values())
                .filter(error -> response.getCancelReason().endsWith(error.text()))
                .findFirst()
                .orElse(EtcdError.WATCH_CANCELED));
    }
}
