package io.actd.extensions.plainhttp;

import io.actd.grpc.config.HttpHandler;
import io.actd.grpc.limit.BodyReader;
import io.actd.protocol.EtcdError;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.javadsl.model.headers.RawHeader;
import org.apache.pekko.stream.Materializer;
import org.apache.pekko.stream.SystemMaterializer;

/**
 * The plain HTTP API: keys in the path, values in the body. Thread-safe.
 *
 * <p>Only PUT and DELETE write. A browser sends them to another origin only if the CORS policy allows it, unlike POST.
 */
public final class PlainApi implements HttpHandler {
    /** Every path of the API begins with this; the rest is the key. */
    public static final String PATH = PlainRequest.PATH;

    private final RequestProcessor processor;
    private final Materializer materializer;
    private final Reads reads;
    private final Writes writes;

    PlainApi(RequestProcessor processor) {
        var system = processor.system();
        var requestTimeout = system.settings().config().getDuration("actd.api.request-receive-timeout");
        this.processor = processor;
        this.materializer = SystemMaterializer.get(system).materializer();
        var calls = new Calls(processor, materializer);
        var keepAlive = system.settings().config().getDuration("actd.api.event-stream-keep-alive");
        this.reads = new Reads(calls, new Watches(calls, keepAlive));
        var tooLarge = GrpcStatus.of(EtcdError.REQUEST_TOO_LARGE);
        this.writes = new Writes(
                calls,
                new BodyReader(
                        processor.settings().limits().maxRequestBytes(),
                        tooLarge,
                        processor.memory(),
                        requestTimeout,
                        materializer));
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
        request.discardEntityBytes(materializer);
        if (!List.of("GET", "HEAD", "DELETE").contains(method)) {
            return CompletableFuture.completedFuture(
                    PlainResponses.text(405, revision(), "actd: method not allowed; to write a key, use PUT")
                            .addHeader(RawHeader.create("Allow", "GET, HEAD, PUT, DELETE")));
        }
        // It would stay in memory for as long as a blocking read waits.
        if (request.entity().getContentLengthOption().orElse(0) > 0)
            throw PlainRequest.invalid("only PUT has a body; parameters belong in the URL");
        var parsed = new PlainRequest(request);
        return method.equals("DELETE") ? writes.delete(parsed) : reads.serve(parsed);
    }

    private HttpResponse failed(Throwable failure) {
        return PlainResponses.failed(RpcException.of(failure).status(), revision());
    }

    private long revision() {
        return processor.info().revision();
    }
}
