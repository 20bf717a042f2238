package io.actd.multijvm.differential;

import io.actd.protocol.api.Compare;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import java.util.SplittableRandom;

/** Random transactions, some nested and some invalid. */
final class TxnRequests {
    private static final int MAX_DEPTH = 3;
    private static final int TOO_MANY = 129;

    private final SplittableRandom random;
    private final KvRequests requests;
    private final boolean deletes;

    /**
     * A transaction either has deletes, or puts that keep the old value or lease. etcd crashes on a put that keeps the
     * value of a key deleted in the same transaction (spec TX-5).
     */
    TxnRequests(SplittableRandom random, KvRequests requests) {
        this.random = random;
        this.requests = requests;
        this.deletes = random.nextBoolean();
    }

    TxnRequest txn() {
        return random.nextInt(100) == 0 ? tooLong() : txn(1);
    }

    private TxnRequest txn(int depth) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = random.nextInt(3); i > 0; i--) txn.addCompare(compare());
        for (int i = random.nextInt(4); i > 0; i--) txn.addSuccess(op(depth));
        for (int i = random.nextInt(4); i > 0; i--) txn.addFailure(op(depth));
        return txn.build();
    }

    private RequestOp op(int depth) {
        RequestOp.Builder op = RequestOp.newBuilder();
        int dice = random.nextInt(100);
        if (dice < 1) return op.build(); // spec TX-3
        if (dice < 15 && depth < MAX_DEPTH) {
            return op.setRequestTxn(txn(depth + 1)).build();
        }
        if (dice < 45) return op.setRequestRange(requests.range()).build();
        return dice < 65 && deletes
                ? op.setRequestDeleteRange(requests.delete()).build()
                : op.setRequestPut(requests.put(!deletes)).build();
    }

    private TxnRequest tooLong() {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < TOO_MANY; i++) txn.addFailure(RequestOp.newBuilder().setRequestRange(requests.range()));
        return txn.build();
    }

    private Compare compare() {
        Compare.Builder compare = Compare.newBuilder()
                .setKey(requests.key())
                .setTargetValue(random.nextInt(20) == 0 ? 9 : random.nextInt(5))
                .setResultValue(random.nextInt(20) == 0 ? 9 : random.nextInt(4));
        if (random.nextInt(4) == 0) compare.setRangeEnd(requests.rangeEnd());
        boolean otherMember = random.nextInt(15) == 0; // tests spec TX-16
        return switch (otherMember ? random.nextInt(5) : compare.getTargetValue()) {
            case 0 -> compare.setVersion(random.nextInt(4)).build();
            case 1 -> compare.setCreateRevision(requests.revision()).build();
            case 2 -> compare.setModRevision(requests.revision()).build();
            case 3 -> compare.setValue(requests.value()).build();
            case 4 ->
                compare.setLease(random.nextBoolean() ? 0 : requests.lease()).build();
            default -> compare.build();
        };
    }
}
