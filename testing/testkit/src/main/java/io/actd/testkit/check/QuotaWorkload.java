package io.actd.testkit.check;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.UndoRequest;
import java.util.SplittableRandom;

/**
 * The requests of one client under a prefix with a quota, which they often try to exceed. Each round reads the prefix,
 * writes twice, and undoes some or all keys. {@link RevisionOrderChecker} verifies the undos, and {@link QuotaChecker}
 * the quota.
 */
public final class QuotaWorkload {
    /** The number of requests in a round. */
    public static final int ROUND = 4;

    static final Quota QUOTA = Quota.newBuilder()
            .setPrefix(ByteString.copyFromUtf8("k/undo/"))
            .setMaxKeys(4)
            .setMaxBytes(140)
            .build();

    /** Must have succeeded before the first round. */
    public static final QuotaSetRequest SET_QUOTA =
            QuotaSetRequest.newBuilder().setQuota(QUOTA).build();

    /** Reads all keys of the prefix. */
    public static final RangeRequest READ = RangeRequest.newBuilder()
            .setKey(QUOTA.getPrefix())
            .setRangeEnd(KeyRange.prefixEnd(QUOTA.getPrefix()))
            .build();

    private static final int KEYS = 6;
    private static final int MAX_PADDING_BYTES = 30;

    private final int client;
    private final SplittableRandom random;
    private long requests;
    private long values;
    private long lastRevision = 1;
    private long readRevision = 1;

    /** @param client makes the values unique */
    public QuotaWorkload(int client, SplittableRandom random) {
        this.client = client;
        this.random = random;
    }

    /** Returns a Range, Put, DeleteRange, Txn or Undo request. */
    public Message next() {
        return switch ((int) (requests++ % ROUND)) {
            case 0 -> READ;
            case ROUND - 1 -> undo();
            default -> write(random.nextInt(KEYS));
        };
    }

    /** Takes the revisions for the next undo from the response to the last request. */
    public void onResponse(Message response) {
        lastRevision = Operation.revision(response);
        if (response instanceof RangeResponse) readRevision = lastRevision;
    }

    private Message write(int key) {
        return switch (random.nextInt(4)) {
            case 0 -> delete(key);
            case 1 ->
                TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put(key)))
                        .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete(key + 1)))
                        .addSuccess(RequestOp.newBuilder().setRequestPut(put(key + 3)))
                        .build();
            default -> put(key);
        };
    }

    /** An undo of only some keys may exceed the quota. One with the older guard must fail if its keys have changed. */
    private UndoRequest undo() {
        return UndoRequest.newBuilder()
                .setKey(key(random.nextBoolean() ? 0 : KEYS / 2))
                .setRangeEnd(READ.getRangeEnd())
                .setToRevision(readRevision)
                .setUnchangedSince(random.nextInt(4) == 0 ? readRevision : lastRevision)
                .build();
    }

    private PutRequest put(int key) {
        var value = "undo " + client + "." + values++ + "x".repeat(random.nextInt(MAX_PADDING_BYTES));
        return PutRequest.newBuilder()
                .setKey(key(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    private static DeleteRangeRequest delete(int key) {
        return DeleteRangeRequest.newBuilder().setKey(key(key)).build();
    }

    private static ByteString key(int number) {
        return QUOTA.getPrefix().concat(ByteString.copyFromUtf8(Integer.toString(number % KEYS)));
    }
}
