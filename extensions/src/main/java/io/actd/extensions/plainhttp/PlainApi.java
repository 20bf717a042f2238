package io.actd.extensions.plainhttp;

import io.actd.grpc.call.Exchanges;
import io.actd.grpc.config.HttpHandler;
import io.actd.grpc.limit.BodyReader;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import io.actd.requests.service.RpcMethods;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.ContentTypes;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.util.ByteString;

/**
 * The plain HTTP API: keys in the path, values in the body. Thread-safe.
 *
 * <p>Only PUT and DELETE write. A browser sends them to another origin only if the CORS policy allows it, unlike POST.
 */
public final class PlainApi implements HttpHandler {
    /** Every path of the API begins with this; the rest is the key. */
    public static final String PATH = PlainRequest.PATH;

    private final RequestProcessor processor;
    private final Calls calls;
    private final Writes writes;

    PlainApi(RequestProcessor processor) {
        this.processor = processor;
        this.calls = new Calls(processor);
        int maxBytes = processor.settings().limits().maxRequestBytes();
        this.writes =
                new Writes(calls, new BodyReader(processor, maxBytes, GrpcStatus.of(EtcdError.REQUEST_TOO_LARGE)));
    }

    @Override
    public boolean serves(String method, String target) {
        // Some clients probe for the version of the JSON gateway, and expect 404 for those that etcd does not have.
        return target.startsWith(PATH)
                && !(method.equals("POST") && target.matches(PATH + "(range|put|deleterange|txn|compaction)"));
    }

    @Override
    public boolean authenticates() {
        return true;
    }

    @Override
    public CompletionStage<HttpResponse> handle(HttpRequest request) {
        try {
            return route(request).exceptionally(this::failed);
        } catch (RpcException e) {
            return CompletableFuture.completedFuture(failed(e));
        }
    }

    private CompletionStage<HttpResponse> route(HttpRequest request) {
        var method = request.method().value();
        if (method.equals("PUT")) return writes.put(new PlainRequest(request));
        request.discardEntityBytes(processor.system());
        if (!List.of("GET", "HEAD", "DELETE").contains(method)) {
            return CompletableFuture.completedFuture(
                    PlainResponses.text(405, revision(), "actd: method not allowed; to write a key, use PUT")
                            .addHeader(RawHeader.create("Allow", "GET, HEAD, PUT, DELETE")));
        }
        if (request.entity().getContentLengthOption().orElse(0) > 0) {
            throw PlainRequest.invalid("only PUT has a body; parameters belong in the URL");
        }
        var parsed = new PlainRequest(request);
        return method.equals("DELETE") ? writes.delete(parsed) : get(parsed);
    }

    private CompletionStage<HttpResponse> get(PlainRequest request) {
        if (request.has("watch") || request.has("index") || request.has("wait")) {
            throw PlainRequest.invalid("this API does not watch keys; use POST /v3/watch of the JSON gateway");
        }
        if (request.has("keys") || request.has("recurse")) {
            throw PlainRequest.invalid(
                    "this API does not list keys; use POST /v3/kv/range of the JSON gateway, with a range_end");
        }
        request.allowOnly("revision");
        var range = RangeRequest.newBuilder()
                .setKey(request.key())
                .setRevision(request.number("revision"))
                .build();
        // A response with a single key is never streamed, so its message has the value.
        return calls.authenticate(request)
                .thenCompose(metadata -> processor.serve(
                        RpcMethods.RANGE,
                        range,
                        Exchanges.caller(request.http(), metadata),
                        body -> Exchanges.owning(body, value((RangeResponse) body.message(), range.getRevision()))));
    }

    /**
     * Returns the response with the key's value and its ETag, or 404 if the key does not exist.
     *
     * @param revision the revision that the client has asked for, or 0
     */
    private static HttpResponse value(RangeResponse found, long revision) {
        long at = revision > 0 ? revision : found.getHeader().getRevision();
        if (found.getKvsCount() == 0) return PlainResponses.text(404, at, EtcdError.KEY_NOT_FOUND.text());
        var value = ByteString.fromArrayUnsafe(found.getKvs(0).getValue().toByteArray());
        return PlainResponses.of(200, at)
                .addHeader(PlainResponses.etag(found.getKvs(0).getModRevision()))
                .withEntity(ContentTypes.APPLICATION_OCTET_STREAM, value);
    }

    private HttpResponse failed(Throwable failure) {
        return PlainResponses.failed(RpcException.of(failure).status(), revision());
    }

    private long revision() {
        return processor.info().revision();
    }
}
