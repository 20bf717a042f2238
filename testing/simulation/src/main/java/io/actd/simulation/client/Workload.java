package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.testkit.check.KeyRange;
import java.util.SplittableRandom;

/** Generates the random requests of one client. Every put has a unique value. */
public final class Workload {
    /** The kind of requests that a client mostly sends. */
    public enum Mix {
        /** All kinds of requests. */
        MIXED,
        /** Puts, large ones among them, and deletes. */
        WRITES,
        /** Puts, and reads of the same keys. */
        READS,
        /** Transactions whose last operation fails. */
        FAILING_TXNS,
        /** Transactions that compare a value, which every member must read to apply them. */
        VALUE_COMPARES,
        /** Puts, some larger than the rest of a log segment, or than a whole segment. */
        LARGE,
        /** All kinds of requests, beside clients that give up their Puts and Lock calls. */
        IMPATIENT,
        /** All kinds of requests, beside a client that raises and disarms an alarm. */
        ALARMS
    }

    private static final int KEYS = 12;
    private static final int MAX_VALUE_BYTES = 40_000;
    private static final long FUTURE_REVISION_OFFSET = 1_000_000_000;

    private final int client;
    private final Mix mix;
    private final SplittableRandom random;
    private long values;
    private long seenRevision = 1;

    Workload(int client, Mix mix, SplittableRandom random) {
        this.client = client;
        this.mix = mix;
        this.random = random;
    }

    /** Records the revision of a response. */
    void observeRevision(long revision) {
        seenRevision = Math.max(seenRevision, revision);
    }

    Message next() {
        return switch (mix) {
            case MIXED, IMPATIENT, ALARMS -> mixed();
            case WRITES -> random.nextInt(8) == 0 ? mixed() : random.nextInt(4) == 0 ? delete() : put();
            case READS -> random.nextInt(3) == 0 ? put() : get();
            case FAILING_TXNS -> random.nextBoolean() ? mixed() : failingTxn();
            case VALUE_COMPARES -> random.nextInt(3) == 0 ? mixed() : valueTxn();
            case LARGE -> random.nextInt(3) == 0 ? mixed() : large();
        };
    }

    private Message mixed() {
        return switch (random.nextInt(16)) {
            case 0 -> rangeOfAllKeys(random.nextBoolean());
            case 1, 2, 3 -> get();
            case 4, 5 ->
                RangeRequest.newBuilder().setKey(key()).setSerializable(true).build();
            case 6 -> historicalRange();
            case 7, 8 -> delete();
            case 9, 10, 11 -> txn();
            case 12 -> readOnlyTxn();
            default -> put();
        };
    }

    private RangeRequest get() {
        return RangeRequest.newBuilder().setKey(key()).build();
    }

    private RangeRequest rangeOfAllKeys(boolean serializable) {
        return RangeRequest.newBuilder()
                .setKey(KeyRange.ZERO)
                .setRangeEnd(KeyRange.ZERO)
                .setSerializable(serializable)
                .setLimit(random.nextInt(3) == 0 ? 1 + random.nextInt(KEYS) : 0)
                .build();
    }

    private RangeRequest historicalRange() {
        return historicalRange(rangeOfAllKeys(false));
    }

    private RangeRequest historicalRange(RangeRequest range) {
        long back = Math.min(seenRevision - 1, random.nextInt(10));
        return range.toBuilder().setRevision(seenRevision - back).build();
    }

    /**
     * A read within a write txn, sometimes of a past revision that only some members have compacted (track record D6).
     */
    private RequestOp range(RangeRequest present) {
        var range = random.nextInt(3) == 0 ? historicalRange(present) : present;
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    PutRequest put() {
        return put(key());
    }

    private PutRequest put(ByteString key) {
        return PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8("c" + client + "." + values++ + padding()))
                .setPrevKv(random.nextInt(4) == 0)
                .build();
    }

    /** Sometimes makes a value large, so that WAL segments and messages fill up. */
    private String padding() {
        return random.nextInt(16) == 0 ? "x".repeat(random.nextInt(4000)) : "";
    }

    private PutRequest large() {
        var put = put();
        int maxBytes = random.nextInt(50) == 0 ? MAX_VALUE_BYTES : MAX_VALUE_BYTES / 8;
        var more = ByteString.copyFromUtf8("x".repeat(random.nextInt(maxBytes)));
        return put.toBuilder().setValue(put.getValue().concat(more)).build();
    }

    private DeleteRangeRequest delete() {
        return delete(key());
    }

    private DeleteRangeRequest delete(ByteString key) {
        return DeleteRangeRequest.newBuilder()
                .setKey(key)
                .setRangeEnd(random.nextInt(4) == 0 ? KeyRange.prefixEnd(key) : ByteString.EMPTY)
                .setPrevKv(random.nextBoolean())
                .build();
    }

    private TxnRequest txn() {
        var put = key();
        var deleted = key();
        var txn = TxnRequest.newBuilder()
                .addCompare(compare(key()))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(put)))
                .addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete(deleted)));
        if (random.nextInt(3) == 0) {
            txn.addSuccess(RequestOp.newBuilder().setRequestTxn(nested(put)))
                    .addFailure(RequestOp.newBuilder().setRequestTxn(nested(deleted)));
        }
        return txn.addSuccess(range(rangeOfAllKeys(false)))
                .addFailure(range(RangeRequest.newBuilder().setKey(key()).build()))
                .build();
    }

    /**
     * A nested txn for a txn that changes the key {@code changed}: it compares the old state, reads the key, and
     * changes others.
     */
    private TxnRequest nested(ByteString changed) {
        return TxnRequest.newBuilder()
                .addCompare(compare(changed))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(changed)))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(otherThan(changed))))
                .addFailure(RequestOp.newBuilder().setRequestDeleteRange(delete(otherThan(changed))))
                .addFailure(RequestOp.newBuilder().setRequestRange(rangeOfAllKeys(false)))
                .build();
    }

    private Compare.Builder compare(ByteString key) {
        return Compare.newBuilder()
                .setKey(key)
                .setTarget(Compare.CompareTarget.forNumber(random.nextInt(3)))
                .setResult(Compare.CompareResult.forNumber(random.nextInt(4)))
                .setVersion(random.nextInt(3));
    }

    private TxnRequest valueTxn() {
        var compared = key();
        return TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(compared)
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setResult(Compare.CompareResult.GREATER)
                        .setValue(ByteString.copyFromUtf8("c1")))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(compared)))
                .addFailure(RequestOp.newBuilder().setRequestPut(put()))
                .build();
    }

    /** Puts two keys, then reads a future revision: neither put may ever be visible (track record D5). */
    private TxnRequest failingTxn() {
        var first = key();
        var future = rangeOfAllKeys(false).toBuilder().setRevision(seenRevision + FUTURE_REVISION_OFFSET);
        return TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(first)))
                .addSuccess(RequestOp.newBuilder().setRequestPut(put(otherThan(first))))
                .addSuccess(RequestOp.newBuilder().setRequestRange(future))
                .build();
    }

    private TxnRequest readOnlyTxn() {
        boolean serializable = random.nextBoolean();
        return TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder().setKey(key()).setSerializable(serializable)))
                .addSuccess(RequestOp.newBuilder().setRequestRange(rangeOfAllKeys(serializable)))
                .build();
    }

    private ByteString otherThan(ByteString key) {
        var other = key();
        while (other.equals(key)) other = key();
        return other;
    }

    private ByteString key() {
        return ByteString.copyFromUtf8("k/" + (char) ('a' + random.nextInt(KEYS)));
    }
}
