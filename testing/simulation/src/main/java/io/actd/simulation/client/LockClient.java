package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrantResponse;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.LockResponse;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.simulation.check.CoverageEvent;
import io.actd.simulation.cluster.RpcRequest;
import java.util.Comparator;

/**
 * Competes for a lock, with a new lease in each round. A client that has acquired the lock reads its queue, in which no
 * key may be older than its own: the owner of that key would hold the lock too (spec LK-5). Its own key must exist as
 * long as its lease does, also if it has given up a call and repeated it (spec LK-11).
 */
public final class LockClient extends Client {
    private static final long PAUSE_NANOS = 3_000_000_000L;
    private static final long HOLD_NANOS = 1_000_000_000L;
    private static final long TTL_SECONDS = 4;
    private static final int MAX_ATTEMPTS = 3;
    private static final String NAME = "lock";
    private static final RangeRequest QUEUE = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(NAME + "/"))
            .setRangeEnd(ByteString.copyFromUtf8(NAME + "0"))
            .build();

    /** Creates a client that sends nothing until it is started. */
    public LockClient(Context context) {
        super(context, PAUSE_NANOS);
    }

    @Override
    void runRound() {
        send(LeaseGrantRequest.newBuilder().setTTL(TTL_SECONDS).build(), call -> {
            if (call.result() instanceof CallResult.Success(LeaseGrantResponse lease)) lock(lease.getID(), 1);
            else start();
        });
    }

    /**
     * In the history, the call may have put its key and withdrawn it. Any other deletion of that key is the end of its
     * lease.
     */
    private void lock(long lease, int attempt) {
        context.recorder().recordExpirable(lease);
        var enqueue = put(NAME + "/" + Long.toHexString(lease), "").setLease(lease);
        var withdraw = DeleteRangeRequest.newBuilder().setKey(enqueue.getKey());
        var request = LockRequest.newBuilder().setName(ByteString.copyFromUtf8(NAME));
        var rpc = RpcRequest.of(request.setLease(lease).build());
        var sent = call(context.randomHost(random), random.nextBoolean() ? rpc : rpc.withFailover(), call -> {
            record(rpc.message(), call);
            record(enqueue.build(), call.with(CallResult.Unknown.INSTANCE));
            if (!call.succeeded()) record(withdraw.build(), call.with(CallResult.Unknown.INSTANCE));
            if (call.result() instanceof CallResult.Success(LockResponse lock)) {
                if (attempt > 1) context.recorder().count(CoverageEvent.LOCK_REPEATED);
                hold(lock.getKey(), lease);
            } else if (attempt < MAX_ATTEMPTS) {
                lock(lease, attempt + 1);
            } else {
                start();
            }
        });
        if (attempt == 1) after(random.nextLong(HOLD_NANOS), sent::cancel);
    }

    private void hold(ByteString key, long lease) {
        send(QUEUE, call -> {
            if (call.result() instanceof CallResult.Success(RangeResponse queue)) checkIsOldest(key, queue);
            if (random.nextInt(8) == 0) start(); // leaves the lock to expire
            else after(random.nextLong(HOLD_NANOS), () -> unlock(key, lease));
        });
    }

    private void unlock(ByteString key, long lease) {
        send(LeaseTimeToLiveRequest.newBuilder().setID(lease).setKeys(true).build(), call -> {
            if (call.result() instanceof CallResult.Success(LeaseTimeToLiveResponse ttl) && ttl.getKeysCount() == 0) {
                checkHasExpired(lease);
            }
            send(UnlockRequest.newBuilder().setKey(key).build(), unlocked -> start());
        });
    }

    private void checkHasExpired(long lease) {
        send(LeaseTimeToLiveRequest.newBuilder().setID(lease).build(), call -> {
            if (call.result() instanceof CallResult.Success(LeaseTimeToLiveResponse ttl) && ttl.getTTL() > 0) {
                report("LOCK_STAYS_HELD the live lease " + Long.toHexString(lease) + " has lost its key");
            }
        });
    }

    private void checkIsOldest(ByteString key, RangeResponse queue) {
        var keys = queue.getKvsList().stream()
                .sorted(Comparator.comparingLong(KeyValue::getCreateRevision))
                .map(KeyValue::getKey)
                .toList();
        if (keys.size() > 1) context.recorder().count(CoverageEvent.LOCK_CONTENDED);
        if (keys.indexOf(key) > 0) report("MUTUAL_EXCLUSION " + key.toStringUtf8() + " acquired the lock in " + queue);
    }
}
