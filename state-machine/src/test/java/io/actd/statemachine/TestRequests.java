package io.actd.statemachine;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.Compare.CompareResult;
import io.actd.protocol.api.Compare.CompareTarget;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import java.util.List;

/** Shorthands for building requests. */
public final class TestRequests {
    public static final ByteString OPEN_END = ByteString.copyFrom(new byte[] {0});

    private TestRequests() {}

    public static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    public static PutRequest.Builder put(String key, String value) {
        return PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value));
    }

    public static RangeRequest.Builder get(String key) {
        return RangeRequest.newBuilder().setKey(bytes(key));
    }

    public static RangeRequest.Builder range(String key, String end) {
        return get(key).setRangeEnd(bytes(end));
    }

    public static RangeRequest.Builder everything() {
        return RangeRequest.newBuilder().setKey(OPEN_END).setRangeEnd(OPEN_END);
    }

    public static DeleteRangeRequest.Builder delete(String key) {
        return DeleteRangeRequest.newBuilder().setKey(bytes(key));
    }

    public static DeleteRangeRequest.Builder delete(String key, String end) {
        return delete(key).setRangeEnd(bytes(end));
    }

    public static RequestOp op(PutRequest.Builder put) {
        return RequestOp.newBuilder().setRequestPut(put).build();
    }

    public static RequestOp op(RangeRequest.Builder range) {
        return RequestOp.newBuilder().setRequestRange(range).build();
    }

    public static RequestOp op(DeleteRangeRequest.Builder delete) {
        return RequestOp.newBuilder().setRequestDeleteRange(delete).build();
    }

    public static RequestOp op(TxnRequest.Builder txn) {
        return RequestOp.newBuilder().setRequestTxn(txn).build();
    }

    /** A txn without compares: only its success branch counts. */
    public static TxnRequest.Builder txn(RequestOp... success) {
        return TxnRequest.newBuilder().addAllSuccess(List.of(success));
    }

    public static Compare.Builder compare(String key, CompareTarget target, CompareResult result) {
        return Compare.newBuilder().setKey(bytes(key)).setTarget(target).setResult(result);
    }

    public static Compare.Builder absent(String key) {
        return compare(key, CompareTarget.CREATE, CompareResult.EQUAL).setCreateRevision(0);
    }

    public static Compare.Builder valueIs(String key, String value) {
        return compare(key, CompareTarget.VALUE, CompareResult.EQUAL).setValue(bytes(value));
    }
}
