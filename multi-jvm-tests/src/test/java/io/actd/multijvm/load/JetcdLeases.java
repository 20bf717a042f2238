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
    private final HistoryRecorder recording;
    private final LeaseRecorder book;

    JetcdLeases(Lease jetcd, JetcdCalls calls, HistoryRecorder recording, LeaseRecorder book) {
        this.jetcd = jetcd;
        this.calls = calls;
        this.recording = recording;
        this.book = book;
    }

    /** Holds one lease, with a pause before each renewal. */
    void liveOnce(Runnable pause) {
        try {
            long sent = System.nanoTime();
            long lease = JetcdCalls.soon(jetcd.grant(TTL_SECONDS)).getID();
            recording.granted(lease); // it has no key yet
            book.note(LeaseObservations.granted(lease, TTL_SECONDS, sent, System.nanoTime()));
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
        LeaseObservations life = book.life(lease);
        if (life.isRefused()) {
            return;
        }
        long sent = System.nanoTime();
        try {
            JetcdCalls.soon(jetcd.keepAliveOnce(lease));
            book.note(life.renewed(sent, System.nanoTime()));
        } catch (ExecutionException e) {
            long now = System.nanoTime();
            boolean gone = e.getCause() instanceof EtcdException why && why.getErrorCode() == ErrorCode.NOT_FOUND;
            book.note(gone ? life.refused(now) : life.tried(now));
        } catch (TimeoutException unknown) {
            book.note(life.tried(System.nanoTime()));
        }
    }
}
