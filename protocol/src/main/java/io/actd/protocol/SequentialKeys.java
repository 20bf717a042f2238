package io.actd.protocol;

import com.google.common.base.Strings;
import com.google.protobuf.ByteString;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import java.util.ArrayList;
import java.util.List;

/**
 * Names sequential keys: the requested key, followed by the revision of the write in 19 digits. If a branch of a txn
 * has several puts, each also gets a hyphen and its position in 5 digits. Positions count from 0 in the order of the
 * request, including both branches of nested txns. Keys with the same prefix therefore sort in the order of creation.
 */
public final class SequentialKeys {
    private static final int REVISION_DIGITS = 19;
    private static final int POSITION_DIGITS = 5;

    private SequentialKeys() {}

    /** Returns the put with the key that it writes at this revision. An empty key stays empty, and thus invalid. */
    public static PutRequest name(PutRequest put, long revision) {
        return append(put.toBuilder(), digits(revision, REVISION_DIGITS)).build();
    }

    /** Returns the txn with the keys that its puts write at this revision. */
    public static TxnRequest name(TxnRequest txn, long revision) {
        var named = txn.toBuilder();
        var suffix = digits(revision, REVISION_DIGITS);
        for (var branch : List.of(named.getSuccessBuilderList(), named.getFailureBuilderList())) {
            var puts = puts(branch);
            for (int i = 0; i < puts.size(); i++) {
                append(puts.get(i), puts.size() == 1 ? suffix : suffix + "-" + digits(i, POSITION_DIGITS));
            }
        }
        return named.build();
    }

    /** Returns the puts of a branch in the order of their positions. Changing one changes the branch. */
    public static List<PutRequest.Builder> puts(List<RequestOp.Builder> branch) {
        var puts = new ArrayList<PutRequest.Builder>();
        addPuts(branch, puts);
        return puts;
    }

    private static void addPuts(List<RequestOp.Builder> branch, List<PutRequest.Builder> puts) {
        for (var op : branch) {
            if (op.hasRequestPut()) {
                puts.add(op.getRequestPutBuilder());
            } else if (op.hasRequestTxn()) {
                addPuts(op.getRequestTxnBuilder().getSuccessBuilderList(), puts);
                addPuts(op.getRequestTxnBuilder().getFailureBuilderList(), puts);
            }
        }
    }

    private static PutRequest.Builder append(PutRequest.Builder put, String suffix) {
        return put.getKey().isEmpty() ? put : put.setKey(put.getKey().concat(ByteString.copyFromUtf8(suffix)));
    }

    private static String digits(long number, int width) {
        return Strings.padStart(Long.toString(number), width, '0');
    }
}
