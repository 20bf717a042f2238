package io.actd.multijvm.load;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutRequest;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.common.exception.ErrorCode;
import io.etcd.jetcd.common.exception.EtcdException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/** Holds leases through jetcd: grants each with a key, keeps it alive for a while, then lets it expire. */
final class JetcdLeases {
    private static final int TTL_SECONDS = 2;
    private static final int RENEWALS = 3;

    private final Lease jetcd;
    private final JetcdCalls calls;
    private final HistoryRecorder recorder;
    private final LeaseRecorder leaseRecorder;

    JetcdLeases(Lease jetcd, JetcdCalls calls, HistoryRecorder recorder, LeaseRecorder leaseRecorder) {
        this.jetcd = jetcd;
        this.calls = calls;
        this.recorder = recorder;
        this.leaseRecorder = leaseRecorder;
    }

    /** Holds one lease, with a pause before each renewal. */
    void holdOneLease(Runnable pause) {
        try {
            long sent = System.nanoTime();
            long lease = JetcdCalls.await(jetcd.grant(TTL_SECONDS)).getID();
            recorder.granted(lease); // it has no key yet
            leaseRecorder.record(LeaseObservations.granted(lease, TTL_SECONDS, sent, System.nanoTime()));
            calls.put(keyOf(lease));
            for (int i = 0; i < RENEWALS; i++) {
                pause.run();
                renew(lease);
            }
        } catch (ExecutionException | TimeoutException unknownAndNeverUsed) {
            pause.run();
        }
    }

    private PutRequest keyOf(long lease) {
        return PutRequest.newBuilder()
                .setKey(LeaseRecorder.key(lease))
                .setValue(ByteString.copyFromUtf8("held by " + calls.number() + " as " + lease))
                .setLease(lease)
                .build();
    }

    private void renew(long lease) {
        LeaseObservations observations = leaseRecorder.observationsOf(lease);
        if (observations.isRejected()) {
            return;
        }
        long sent = System.nanoTime();
        try {
            JetcdCalls.await(jetcd.keepAliveOnce(lease));
            leaseRecorder.record(observations.renewed(sent, System.nanoTime()));
        } catch (ExecutionException e) {
            long now = System.nanoTime();
            boolean gone = e.getCause() instanceof EtcdException why && why.getErrorCode() == ErrorCode.NOT_FOUND;
            leaseRecorder.record(gone ? observations.rejected(now) : observations.tried(now));
        } catch (TimeoutException unknown) {
            leaseRecorder.record(observations.tried(System.nanoTime()));
        }
    }
}
