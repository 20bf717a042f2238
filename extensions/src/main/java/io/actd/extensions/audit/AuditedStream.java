package io.actd.extensions.audit;

import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchResponse;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.GrpcStatus;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcMethod;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Pairs the requests of one stream with their responses for the audit log. A request is paired with the next response;
 * a watch create request with the next response that has {@code created} set. When the stream closes, the first pending
 * request gets its status; later ones, which may have taken effect, count as cancelled.
 */
final class AuditedStream implements CallListener.Observer {
    private static final int SMALL_BYTES = 512;

    /** An entry retains its request; {@code bytes} is the size of that request. */
    private record PendingRequest(AuditLog.Entry entry, int bytes) {}

    private final MemoryBudgets.Reservation memory;
    private final Queue<PendingRequest> pending = new ConcurrentLinkedQueue<>();

    private final AuditLog log;
    private final RpcMethod<?> method;
    private final CallContext call;

    AuditedStream(AuditLog log, RpcMethod<?> method, CallContext call) {
        this.log = log;
        this.method = method;
        this.call = call;
        this.memory = call.memory(MemoryBudgets.Budget.REQUESTS).reserve();
    }

    @Override
    public @Nullable CompletionStage<?> onRequest(Message request) {
        var entry = log.begin(method, method.operationOf(request, call.caller()), call);
        if (entry != null) {
            pending.add(new PendingRequest(entry, request.getSerializedSize()));
            EtcdError.TOO_MANY_REQUESTS.throwIf(!resize(request.getSerializedSize()));
        }
        return log.awaitCapacity();
    }

    @Override
    public void onResponse(ResponseBody body) {
        var response = body.message();
        if (response instanceof WatchResponse watch) {
            if (!watch.getCreated()) return;
            var rejected = new GrpcStatus(GrpcStatus.CANCELLED, watch.getCancelReason());
            completeNext(watch.getCanceled() ? rejected : GrpcStatus.OK, response);
        } else {
            completeNext(GrpcStatus.OK, response);
        }
    }

    private void completeNext(GrpcStatus status, Message response) {
        var request = pending.poll();
        if (request == null) return;
        resize(-request.bytes());
        request.entry().complete(status, response);
    }

    /**
     * Changes the reserved memory by this many bytes, and returns false if there is not enough. Small requests are not
     * counted, so that a keep-alive never fails because of other calls.
     */
    private synchronized boolean resize(int bytes) {
        return Math.abs(bytes) < SMALL_BYTES || memory.tryResize(Math.max(0, memory.bytes() + bytes));
    }

    @Override
    public void onEnd(GrpcStatus status) {
        memory.close();
        for (var request = pending.poll(); request != null; request = pending.poll()) {
            request.entry().complete(status, null);
            status = GrpcStatus.CONTEXT_CANCELED;
        }
    }
}
