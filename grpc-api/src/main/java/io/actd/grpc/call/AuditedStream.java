package io.actd.grpc.call;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.util.Queue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Pairs the requests of one stream with their responses for the audit log. A request is paired with the next response;
 * a watch create request with the next response that has {@code created} set. Requests that are still pending when the
 * stream closes get the status of the stream.
 */
final class AuditedStream {
    private static final int SMALL_BYTES = 512;

    /** An entry retains its request; {@code bytes} is the size of that request. */
    private record PendingRequest(Auditor.Entry entry, int bytes) {}

    private final Auditor audit;
    private final MethodDescriptor method;
    private final Caller caller;
    private final MemoryBudgets.Reservation memory;
    private final Queue<PendingRequest> pending = new ConcurrentLinkedQueue<>();

    AuditedStream(Auditor audit, MethodDescriptor method, Caller caller, MemoryBudgets.Share calls) {
        this.memory = calls.reserve();
        this.audit = audit;
        this.method = method;
        this.caller = caller;
    }

    /** Completes with the request once the audit log has capacity for its record. */
    <Q extends Message> CompletionStage<Q> onRequest(Q request) {
        boolean expectsNoResponse = request instanceof WatchRequest watch && !watch.hasCreateRequest();
        var entry = expectsNoResponse ? null : audit.begin(method, request, caller);
        if (entry != null) {
            pending.add(new PendingRequest(entry, request.getSerializedSize()));
            if (!resize(request.getSerializedSize())) throw new RpcException(EtcdError.TOO_MANY_REQUESTS);
        }
        return audit.awaitCapacity().thenApply(capacity -> request);
    }

    void onResponse(Message response) {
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

    /** Small requests are not counted, so that a keep-alive never fails because of other calls. */
    private synchronized boolean resize(int bytes) {
        return Math.abs(bytes) < SMALL_BYTES || memory.tryResize(Math.max(0, memory.bytes() + bytes));
    }

    void onClose(GrpcStatus status) {
        memory.close();
        for (var request = pending.poll(); request != null; request = pending.poll())
            request.entry().complete(status, null);
    }
}
