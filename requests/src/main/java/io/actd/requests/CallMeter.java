package io.actd.requests;

import com.google.protobuf.ByteString;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.SlowRequest;
import io.actd.requests.CallTimes.Phase;
import io.actd.requests.activity.ClientCounters;
import io.actd.requests.activity.RecentActivity;
import io.actd.statemachine.operation.Operation;

/**
 * Records a client's call in the {@link RecentActivity}: a unary call when it ends, and a stream with each message. Like
 * {@link CallTimes} it takes no lock, so a call that fails while it sends a message may be counted inexactly.
 */
final class CallMeter {
    private static final int MAX_KEY_BYTES = 128;

    private final RecentActivity activity;
    private final RpcMethod<?> method;
    private final Call call;
    private final boolean isStream;
    private final long startNanos;

    private boolean requestRecorded;
    private long unaryResponseBytes;
    private long recordedQueueNanos;
    private long recordedBusyNanos;

    CallMeter(RpcMethod<?> method, Call call) {
        this.activity = call.processor().activity();
        this.method = method;
        this.call = call;
        this.isStream = method.descriptor().isServerStreaming();
        long queuedNanos = call.caller().origin().queuedNanos();
        this.startNanos = activity.nanoTime() - queuedNanos;
        if (queuedNanos > 0) call.onDequeued(queuedNanos);
    }

    void onStreamRequest(long bytes) {
        requestRecorded = true;
        activity.of(call.client(), activity.nanoTime()).addRequest(bytes);
    }

    void onResponse(long bytes) {
        if (isStream) addResponse(activity.of(call.client(), activity.nanoTime()), bytes);
        else unaryResponseBytes = bytes;
    }

    void onEnd(GrpcStatus status) {
        long now = activity.nanoTime();
        var counters = activity.of(call.client(), now);
        if (!requestRecorded) counters.addRequest(call.operation.request().getSerializedSize());
        addResponse(counters, unaryResponseBytes);
        if (status.code() == GrpcStatus.RESOURCE_EXHAUSTED
                || status.message().equals(EtcdError.TOO_MANY_REQUESTS.text())) {
            counters.addRejection();
            call.processor().metrics().recordRejection(call.policy.priority());
        }
        // A status call may wait for peers that are down.
        boolean waitsByDesign = isStream || call.blocking || call.policy.priority() == Operation.Priority.STATUS;
        if (!waitsByDesign) activity.addDuration(call.client(), startNanos, now, () -> details(status));
    }

    /** A bulk command occupies the applier, while other commands mostly wait for disks and peers. */
    private void addResponse(ClientCounters counters, long bytes) {
        var times = call.times();
        long queueNanos = times.nanos(Phase.QUEUE);
        long busyNanos = times.nanos(Phase.READ)
                + (call.policy.priority() == Operation.Priority.BULK ? times.nanos(Phase.LOG) : 0);
        counters.addResponse(bytes, queueNanos - recordedQueueNanos, busyNanos - recordedBusyNanos);
        recordedQueueNanos = queueNanos;
        recordedBusyNanos = busyNanos;
    }

    private SlowRequest.Builder details(GrpcStatus status) {
        var key =
                switch (call.operation.request()) {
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
                .setQueueSeconds(call.times().nanos(Phase.QUEUE) / 1e9)
                .setReadIndexSeconds(call.times().nanos(Phase.READ_INDEX) / 1e9)
                .setLogSeconds(call.times().nanos(Phase.LOG) / 1e9)
                .setReadSeconds(call.times().nanos(Phase.READ) / 1e9);
    }
}
