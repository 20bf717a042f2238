package io.actd.extensions.timeline;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.SlowRequest;
import io.actd.requests.CallContext;
import io.actd.requests.CallContext.Phase;
import io.actd.requests.CallListener;
import io.actd.requests.GrpcStatus;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.operation.Operation;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Records a client's call in the {@link RecentActivity}: a unary call when it ends, and a stream with each message. It
 * takes no lock, so a call that fails while it sends a message may be counted inexactly.
 */
final class CallMeter implements CallListener.Observer {
    private static final int MAX_KEY_BYTES = 128;

    private final RecentActivity activity;
    private final RpcMethod<?> method;
    private final CallContext call;
    private final boolean isStream;

    private boolean requestRecorded;
    private long unaryResponseBytes;
    private long recordedQueueNanos;
    private long recordedBusyNanos;

    CallMeter(RecentActivity activity, RpcMethod<?> method, CallContext call) {
        this.activity = activity;
        this.method = method;
        this.call = call;
        this.isStream = method.descriptor().isServerStreaming();
    }

    @Override
    public @Nullable CompletionStage<?> onRequest(Message request) {
        requestRecorded = true;
        activity.of(call.client(), activity.nanoTime()).addRequest(request.getSerializedSize());
        return null;
    }

    @Override
    public void onResponse(ResponseBody response) {
        long bytes = response.sizeBytes();
        if (isStream) addResponse(activity.of(call.client(), activity.nanoTime()), bytes);
        else unaryResponseBytes = bytes;
    }

    @Override
    public void onEnd(GrpcStatus status) {
        long now = activity.nanoTime();
        var counters = activity.of(call.client(), now);
        if (!requestRecorded) counters.addRequest(call.operation().request().getSerializedSize());
        addResponse(counters, unaryResponseBytes);
        if (status.isRejection()) counters.addRejection();
        // A status call may wait for peers that are down.
        boolean waitsByDesign = isStream || call.isBlocking() || call.policy().priority() == Operation.Priority.STATUS;
        if (!waitsByDesign) activity.addDuration(call.client(), call.startNanos(), now, () -> details(status));
    }

    /**
     * Counts a response, with the time that the call has waited and worked since the previous one. A bulk command
     * occupies the applier, while other commands mostly wait for disks and peers.
     */
    private void addResponse(ClientCounters counters, long bytes) {

        long queueNanos = call.nanosIn(Phase.QUEUE);
        long busyNanos = call.nanosIn(Phase.READ)
                + (call.policy().priority() == Operation.Priority.BULK ? call.nanosIn(Phase.LOG) : 0);
        counters.addResponse(bytes, queueNanos - recordedQueueNanos, busyNanos - recordedBusyNanos);
        recordedQueueNanos = queueNanos;
        recordedBusyNanos = busyNanos;
    }

    private SlowRequest.Builder details(GrpcStatus status) {
        var key =
                switch (call.operation().request()) {
                    case RangeRequest range -> range.getKey();
                    case PutRequest put -> put.getKey();
                    case DeleteRangeRequest delete -> delete.getKey();
                    case TxnRequest txn
                    when txn.getCompareCount() > 0 -> txn.getCompare(0).getKey();
                    default -> ByteString.EMPTY;
                };
        // A substring would keep the whole request in memory.
        var start = key.substring(0, Math.min(key.size(), MAX_KEY_BYTES)).toByteArray();
        return SlowRequest.newBuilder()
                .setMethod(method.descriptor().getName())
                .setKey(ByteString.copyFrom(start))
                .setCode(status.name())
                .setQueueSeconds(call.nanosIn(Phase.QUEUE) / 1e9)
                .setReadIndexSeconds(call.nanosIn(Phase.READ_INDEX) / 1e9)
                .setLogSeconds(call.nanosIn(Phase.LOG) / 1e9)
                .setReadSeconds(call.nanosIn(Phase.READ) / 1e9);
    }
}
