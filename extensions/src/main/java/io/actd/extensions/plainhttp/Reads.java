package io.actd.extensions.plainhttp;

import com.google.common.collect.Comparators;
import io.actd.grpc.call.Exchanges;
import io.actd.grpc.call.Metadata;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RangeStreamResponse;
import io.actd.requests.RpcException;
import io.actd.requests.service.RpcMethods;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.NotUsed;
import org.apache.pekko.http.javadsl.model.ContentType;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpEntities;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.MediaTypes;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;

/** Serves GET and HEAD: values, lists, blocking reads and watches. Methods may throw {@link RpcException}. */
record Reads(Calls calls, Watches watches) {
    /** Well below the five minutes after which an unused simple token expires. */
    private static final Duration DEFAULT_WAIT = Duration.ofMinutes(1);

    private static final Duration MAX_WAIT = Duration.ofMinutes(10);

    CompletionStage<HttpResponse> serve(PlainRequest request) {
        if (request.flag("watch")) return watch(request);
        var read = request.isPrefix() ? list(request) : value(request);
        long index = request.number("index");
        var wait = Comparators.min(request.duration("wait").orElse(DEFAULT_WAIT), MAX_WAIT);
        if (request.has("wait") && !request.has("index")) throw PlainRequest.invalid("wait needs index");
        if (request.has("index") && request.has("revision"))
            throw PlainRequest.invalid("index and revision cannot be combined");
        if (index == 0) return calls.authenticate(request).thenCompose(read);
        return calls.authenticate(request)
                .thenCompose(metadata -> currentRevision(request, metadata, index)
                        .thenCompose(current -> watches.awaitChange(request, metadata, index, wait)))
                // The token for a password may have expired meanwhile.
                .thenCompose(done -> calls.authenticate(request))
                .thenCompose(read);
    }

    private Function<Metadata, CompletionStage<HttpResponse>> value(PlainRequest request) {
        request.allowOnly("revision", "index", "wait", "keys", "recurse", "watch");
        long revision = request.number("revision");
        var range = RangeRequest.newBuilder()
                .setKey(request.key())
                .setRevision(revision)
                .build();
        return metadata -> calls.processor()
                .serve(
                        RpcMethods.RANGE,
                        range,
                        metadata.caller(request.http()),
                        body -> Exchanges.owning(body, value((RangeResponse) body.message(), revision)));
    }

    private static HttpResponse value(RangeResponse found, long revision) {
        long at = revision > 0 ? revision : found.getHeader().getRevision();
        if (found.getKvsCount() == 0) return PlainResponses.text(404, at, EtcdError.KEY_NOT_FOUND.text());
        var value = ByteString.fromArrayUnsafe(found.getKvs(0).getValue().toByteArray());
        return PlainResponses.of(200, at)
                .addHeader(PlainResponses.etag(found.getKvs(0).getModRevision()))
                .withEntity(ContentTypes.APPLICATION_OCTET_STREAM, value);
    }

    private Function<Metadata, CompletionStage<HttpResponse>> list(PlainRequest request) {
        if (request.flag("keys"))
            request.allowOnly("keys", "recurse", "separator", "limit", "after", "revision", "index", "wait", "watch");
        else request.allowOnly("keys", "recurse", "limit", "after", "revision", "index", "wait", "watch");
        var listing = new Listing(request);
        long revision = request.number("revision");
        return metadata -> currentRevision(request, metadata, revision).thenCompose(current -> {
            long at = revision > 0 ? revision : current;
            var lines = calls.stream(RpcMethods.RANGE_STREAM, listing.range(at), metadata.caller(request.http()))
                    .map(chunk -> (RangeStreamResponse) chunk.message())
                    .map(chunk -> ByteString.fromArrayUnsafe(listing.lines(chunk.getRangeResponse())))
                    .takeWhile(chunk -> !listing.isFull(), true);
            return calls.begin(lines, request.http())
                    .thenApply(body -> streamed(at, ContentTypes.TEXT_PLAIN_UTF8, body));
        });
    }

    private CompletionStage<HttpResponse> watch(PlainRequest request) {
        request.allowOnly("watch", "recurse", "index");
        // A browser reconnects to the same URL, so the header takes precedence.
        var after = request.header("last-event-id")
                .filter(id -> !id.isEmpty())
                .map(id -> PlainRequest.number("Last-Event-ID", id))
                .or(() -> request.has("index") ? Optional.of(request.number("index")) : Optional.empty());
        return calls.authenticate(request).thenCompose(metadata -> currentRevision(request, metadata, after.orElse(0L))
                .thenCompose(current -> {
                    long start = after.orElse(current);
                    // The watch would report this only after the status 200, and browsers would retry forever.
                    if (start + 1 < calls.processor().info().compactedRevision())
                        throw new RpcException(EtcdError.COMPACTED);
                    return watches.events(request, metadata, start)
                            .thenApply(body -> streamed(current, MediaTypes.TEXT_EVENT_STREAM.toContentType(), body));
                }));
    }

    /**
     * Returns the revision of the cluster, by a linearizable read of the first key of the range. A stream cannot provide it: a
     * RangeStream has it only in its last chunk, and the member of a watch may lag.
     *
     * @param atLeast a revision that the client has named; the stage fails if it is in the future
     */
    private CompletionStage<Long> currentRevision(PlainRequest request, Metadata metadata, long atLeast) {
        var range = RangeRequest.newBuilder()
                .setKey(request.rangeStart())
                .setCountOnly(true)
                .build();
        return calls.unary(RpcMethods.RANGE, range, metadata.caller(request.http()), RangeResponse.class)
                .thenApply(response -> {
                    long current = response.getHeader().getRevision();
                    if (atLeast > current) throw new RpcException(EtcdError.FUTURE_REVISION);
                    return current;
                });
    }

    private static HttpResponse streamed(long revision, ContentType type, Source<ByteString, NotUsed> body) {
        return PlainResponses.of(200, revision).withEntity(HttpEntities.createChunked(type, body));
    }
}
