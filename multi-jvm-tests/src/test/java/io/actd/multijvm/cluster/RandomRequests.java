package io.actd.multijvm.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.testkit.check.KeyRange;
import java.util.SplittableRandom;

/** Random requests of one client. All clients use the same few keys, and no two puts have the same value. */
final class RandomRequests {
    private static final int KEYS = 24;
    /** Twice the distance that the compactor keeps, so that some of these revisions are compacted. */
    private static final int PAST = 60;

    private static final int SHARED_LEASES = 4;
    private static final long SHARED_LEASE_SECONDS = 100_000;
    private static final ByteString PREFIX = ByteString.copyFromUtf8("key/");

    private final int client;
    private final SplittableRandom random;
    private long values;

    RandomRequests(int client, SplittableRandom random) {
        this.client = client;
        this.random = random;
    }

    int client() {
        return client;
    }

    /** A random number from 0 up to but not including {@code limit}. */
    int choose(int limit) {
        return random.nextInt(limit);
    }

    PutRequest put() {
        return PutRequest.newBuilder()
                .setKey(key())
                .setValue(ByteString.copyFromUtf8(client + "." + random.nextInt() + "." + values++))
                .setLease(random.nextInt(8) == 0 ? sharedLease() : 0)
                .setPrevKv(random.nextBoolean())
                .build();
    }

    /** A lease to which several clients attach keys; it may not exist. */
    private long sharedLease() {
        return 1L + random.nextInt(SHARED_LEASES);
    }

    /** Returns whether the lease is one of those that clients share, which live longer than any test. */
    static boolean isShared(long lease) {
        return lease >= 1 && lease <= SHARED_LEASES;
    }

    LeaseRevokeRequest revoke() {
        return LeaseRevokeRequest.newBuilder().setID(sharedLease()).build();
    }

    static LeaseGrantRequest grantAgain(LeaseRevokeRequest revoked) {
        return LeaseGrantRequest.newBuilder()
                .setID(revoked.getID())
                .setTTL(SHARED_LEASE_SECONDS)
                .build();
    }

    DeleteRangeRequest delete() {
        ByteString key = key();
        boolean several = random.nextInt(4) == 0;
        return DeleteRangeRequest.newBuilder()
                .setKey(key)
                .setRangeEnd(several ? KeyRange.prefixEnd(key) : ByteString.EMPTY)
                .setPrevKv(random.nextBoolean())
                .build();
    }

    /** A compare-and-set, which often fails. It may also read a revision shortly before the given one. */
    TxnRequest txn(long seen) {
        Compare.Builder compare = Compare.newBuilder()
                .setKey(key())
                .setTarget(Compare.CompareTarget.VERSION)
                .setResult(Compare.CompareResult.forNumber(random.nextInt(4)))
                .setVersion(random.nextInt(3));
        return TxnRequest.newBuilder()
                .addCompare(compare)
                .addSuccess(RequestOp.newBuilder().setRequestPut(put()))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(
                                choose(8) == 0
                                        ? past(seen).toBuilder()
                                                .clearSerializable()
                                                .build()
                                        : one(false)))
                .addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete()))
                .addFailure(RequestOp.newBuilder().setRequestRange(all(false)))
                .build();
    }

    /** A read of one key or all keys at a revision shortly before the given one. The revision may be compacted. */
    RangeRequest past(long seen) {
        RangeRequest range = random.nextBoolean() ? one(random.nextBoolean()) : all(random.nextBoolean());
        return range.toBuilder()
                .setRevision(Math.max(1, seen - random.nextInt(PAST)))
                .build();
    }

    RangeRequest one(boolean serializable) {
        return RangeRequest.newBuilder()
                .setKey(key())
                .setSerializable(serializable)
                .build();
    }

    RangeRequest all(boolean serializable) {
        return RangeRequest.newBuilder()
                .setKey(PREFIX)
                .setRangeEnd(KeyRange.prefixEnd(PREFIX))
                .setSerializable(serializable)
                .build();
    }

    /** Any request except serializable reads, because the order of concurrent requests is not known. */
    Message any(long seen) {
        return switch (choose(8)) {
            case 0 -> delete();
            case 1, 2 -> txn(seen);
            case 3, 4 -> one(false);
            default -> put();
        };
    }

    private ByteString key() {
        return key(random.nextInt(KEYS));
    }

    /** One of the few keys. */
    static ByteString key(int index) {
        return PREFIX.concat(ByteString.copyFromUtf8(Integer.toString(index % KEYS)));
    }
}
