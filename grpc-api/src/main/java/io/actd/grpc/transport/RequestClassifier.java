package io.actd.grpc.transport;

import io.actd.actors.api.Problem;
import io.actd.grpc.call.Metadata;
import io.actd.grpc.rpc.FrameValidator;
import io.actd.protocol.api.TxnRequest;
import io.actd.requests.Caller;
import io.actd.requests.RequestProcessor;
import io.actd.requests.RpcMethod;
import io.actd.requests.scheduler.Client;
import io.actd.requests.scheduler.Flow;
import io.actd.requests.scheduler.OverloadException;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.operation.Operation.Idempotence;
import io.actd.statemachine.operation.Operation.Priority;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Tells from the head of a request how to queue it, and whose memory it uses. Thread-safe. */
public final class RequestClassifier {
    /** It must be initialized before {@link #BY_ADDRESS}. */
    private static final Route OTHER = new Route(Priority.NORMAL, 0);

    /** For a port without the API: clients are addresses, and handlers read their own bodies. */
    static final RequestClassifier BY_ADDRESS = new RequestClassifier();

    /**
     * What is known about all requests with one path.
     *
     * @param maxBodyBytes up to this size the body is collected before the handler gets it; 0 if it is a stream
     * @param mayWrite whether the path is that of an RPC which usually goes through the log
     * @param method null unless the path is that of an RPC
     * @param isGrpcName whether the path is the gRPC name of the method, and not its path in the JSON gateway
     */
    record Route(
            Priority priority,
            long maxBodyBytes,
            boolean mayWrite,
            @Nullable RpcMethod<?> method,
            boolean isGrpcName) {
        Route(Priority priority, long maxBodyBytes) {
            this(priority, maxBodyBytes, false, null, false);
        }

        /** Returns whether the client sends messages for as long as the call is open, as for a watch. */
        boolean isClientStreaming() {
            return method != null && method.descriptor().isClientStreaming();
        }

        /** Estimates the memory for the operations of a txn, of which the default limits allow 384 on one level. */
        long operationBytes(long bodyBytes) {
            boolean isTxn = method != null && method.prototype() instanceof TxnRequest;
            return isTxn ? Math.clamp(16 * bodyBytes, 24 << 10, 64 << 10) : 0;
        }
    }

    private final Map<String, Route> routes = new HashMap<>();
    private final Route put;
    private final @Nullable RequestProcessor processor;

    private RequestClassifier() {
        this.put = OTHER;
        this.processor = null;
    }

    public RequestClassifier(RequestProcessor processor, RpcMethods methods) {
        long maxBytes = processor.settings().limits().maxReceiveBytes();
        this.put = new Route(Priority.NORMAL, maxBytes);
        this.processor = processor;
        for (var method : methods.all()) {
            routes.put(method.grpcPath(), route(method, FrameValidator.PREFIX_BYTES + maxBytes, true));
        }
        methods.byJsonPath()
                .forEach((path, method) -> routes.put(path, route(method, maxBytes / 3 * 4, false))); // base64
        for (var path :
                List.of("/health", "/livez", "/readyz", "/metrics", "/version", "/grpc.health.v1.Health/Check")) {
            routes.put(path, new Route(Priority.STATUS, 0));
        }
    }

    private static Route route(RpcMethod<?> method, long maxBodyBytes, boolean isGrpcName) {
        var policy = method.defaultPolicy();
        boolean mayWrite = policy.idempotence() != Idempotence.READ_ONLY || method.prototype() instanceof TxnRequest;
        long collectedBytes = method.descriptor().isServerStreaming() ? 0 : maxBodyBytes;
        return new Route(policy.priority(), collectedBytes, mayWrite, method, isGrpcName);
    }

    Route route(RequestHead head) {
        return routes.getOrDefault(head.path(), head.isPut() ? put : OTHER);
    }

    /**
     * Returns whose share a request with this token uses.
     *
     * @param tls null without TLS
     */
    Client client(Caller.Origin connection, @Nullable SSLSession tls, @Nullable String token) {
        var metadata = new Metadata();
        if (token != null) metadata.add("token", token);
        var caller = metadata.caller(connection, tls);
        return processor == null ? Client.at(caller.origin().address()) : processor.client(caller);
    }

    /** Returns the error for a request that is certain to wait too long for the log, or null. */
    @Nullable
    OverloadException overload(Route route, Flow flow, long remainingNanos) {
        return processor != null && route.mayWrite ? processor.scheduler().log().overload(flow, remainingNanos) : null;
    }

    /** Records a request that has not become a call; see {@link RequestProcessor#recordUnserved}. */
    void recordUnserved(Flow flow, long queuedNanos, boolean rejected) {
        if (processor != null) processor.recordUnserved(flow, queuedNanos, rejected);
    }

    /** Returns whether this member is much slower than the others. */
    boolean isDegraded() {
        return processor != null && processor.fitness().find(Problem::isSlowness) != null;
    }
}
