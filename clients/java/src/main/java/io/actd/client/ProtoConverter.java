package io.actd.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeRequest.SortOrder;
import io.actd.protocol.api.RangeRequest.SortTarget;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Converts between the types of this package and etcd's protobuf messages. */
final class ProtoConverter {
    private ProtoConverter() {}

    /** Whether the request needs a leader. A member without one should reject it instead of letting the client wait. */
    static boolean needsLeader(Object request) {
        if (request instanceof StatusRequest || request instanceof DefragmentRequest) return false;
        return !(request instanceof RangeRequest range && range.getSerializable());
    }

    /** Whether this message completes a call that is made over a stream. */
    static boolean completesCall(Object message) {
        return !(message instanceof WatchResponse watch) || watch.getCanceled();
    }

    static ByteString bytes(Bytes bytes) {
        return UnsafeByteOperations.unsafeWrap(bytes.unsafeArray());
    }

    static Bytes bytes(ByteString bytes) {
        return Bytes.wrap(bytes.toByteArray());
    }

    static KeyValue keyValue(io.actd.protocol.mvcc.KeyValue kv) {
        return new KeyValue(
                bytes(kv.getKey()),
                bytes(kv.getValue()),
                kv.getCreateRevision(),
                kv.getModRevision(),
                kv.getVersion(),
                kv.getLease());
    }

    static Change change(Event event) {
        return new Change(
                keyValue(event.getKv()),
                event.getType() == Event.EventType.DELETE,
                event.hasPrevKv() ? keyValue(event.getPrevKv()) : null);
    }

    static RangeRequest range(Op.Get get) {
        var request = RangeRequest.newBuilder()
                .setKey(bytes(get.keys().from()))
                .setRangeEnd(bytes(get.keys().end()))
                .setLimit(get.limit())
                .setRevision(get.revision())
                .setSerializable(get.serializable())
                .setKeysOnly(get.content() == Op.Content.KEYS)
                .setCountOnly(get.content() == Op.Content.COUNT)
                .setMaxCreateRevision(get.createdBefore() == 0 ? 0 : get.createdBefore() - 1);
        switch (get.order()) {
            case KEY -> {}
            case OLDEST_FIRST -> request.setSortTarget(SortTarget.CREATE).setSortOrder(SortOrder.ASCEND);
            case NEWEST_FIRST -> request.setSortTarget(SortTarget.CREATE).setSortOrder(SortOrder.DESCEND);
            case KEY_DESCENDING -> request.setSortOrder(SortOrder.DESCEND);
            case MOD_REVISION -> request.setSortTarget(SortTarget.MOD).setSortOrder(SortOrder.ASCEND);
            case MOD_REVISION_DESCENDING ->
                request.setSortTarget(SortTarget.MOD).setSortOrder(SortOrder.DESCEND);
            case VERSION -> request.setSortTarget(SortTarget.VERSION).setSortOrder(SortOrder.ASCEND);
            case VERSION_DESCENDING -> request.setSortTarget(SortTarget.VERSION).setSortOrder(SortOrder.DESCEND);
            case VALUE -> request.setSortTarget(SortTarget.VALUE).setSortOrder(SortOrder.ASCEND);
            case VALUE_DESCENDING -> request.setSortTarget(SortTarget.VALUE).setSortOrder(SortOrder.DESCEND);
        }
        return request.build();
    }

    static PutRequest put(Op.Put put) {
        return PutRequest.newBuilder()
                .setKey(bytes(put.key()))
                .setValue(bytes(put.value()))
                .setLease(put.lease())
                .setPrevKv(put.previous())
                .build();
    }

    static DeleteRangeRequest delete(Op.Delete delete) {
        return DeleteRangeRequest.newBuilder()
                .setKey(bytes(delete.keys().from()))
                .setRangeEnd(bytes(delete.keys().end()))
                .setPrevKv(delete.previous())
                .build();
    }

    static TxnRequest txn(Op.Txn txn) {
        var request = TxnRequest.newBuilder();
        for (var condition : txn.conditions()) request.addCompare(compare(condition));
        for (var op : txn.then()) request.addSuccess(op(op));
        for (var op : txn.otherwise()) request.addFailure(op(op));
        return request.build();
    }

    private static RequestOp op(Op op) {
        var request = RequestOp.newBuilder();
        if (op instanceof Op.Get get) request.setRequestRange(range(get));
        else if (op instanceof Op.Put put) request.setRequestPut(put(put));
        else if (op instanceof Op.Delete delete) request.setRequestDeleteRange(delete(delete));
        else request.setRequestTxn(txn((Op.Txn) op));
        return request.build();
    }

    private static Compare compare(Condition condition) {
        var compare = Compare.newBuilder()
                .setKey(bytes(condition.keys().from()))
                .setRangeEnd(bytes(condition.keys().end()))
                .setResult(Compare.CompareResult.valueOf(condition.operator().name()));
        long number = condition.number();
        switch (condition.target()) {
            case VERSION -> compare.setTarget(Compare.CompareTarget.VERSION).setVersion(number);
            case CREATE_REVISION ->
                compare.setTarget(Compare.CompareTarget.CREATE).setCreateRevision(number);
            case MOD_REVISION -> compare.setTarget(Compare.CompareTarget.MOD).setModRevision(number);
            case LEASE -> compare.setTarget(Compare.CompareTarget.LEASE).setLease(number);
            case VALUE -> compare.setTarget(Compare.CompareTarget.VALUE).setValue(bytes(condition.value()));
        }
        return compare.build();
    }

    static Result.GetResult getResult(RangeResponse response) {
        var keyValues =
                response.getKvsList().stream().map(ProtoConverter::keyValue).toList();
        return new Result.GetResult(
                keyValues, response.getCount(), response.getHeader().getRevision());
    }

    static Result.PutResult putResult(PutRequest request, PutResponse response) {
        return new Result.PutResult(
                bytes(request.getKey()),
                response.hasPrevKv() ? keyValue(response.getPrevKv()) : null,
                response.getHeader().getRevision());
    }

    static Result.DeleteResult deleteResult(DeleteRangeResponse response) {
        var previous =
                response.getPrevKvsList().stream().map(ProtoConverter::keyValue).toList();
        return new Result.DeleteResult(
                response.getDeleted(), previous, response.getHeader().getRevision());
    }

    static Result.TxnResult txnResult(TxnRequest request, TxnResponse response) {
        var ops = response.getSucceeded() ? request.getSuccessList() : request.getFailureList();
        var results = new Result[response.getResponsesCount()];
        for (int i = 0; i < results.length; i++) results[i] = result(ops.get(i), response.getResponses(i));
        return new Result.TxnResult(
                response.getSucceeded(), List.of(results), response.getHeader().getRevision());
    }

    private static Result result(RequestOp request, ResponseOp response) {
        return switch (response.getResponseCase()) {
            case RESPONSE_RANGE -> getResult(response.getResponseRange());
            case RESPONSE_PUT -> putResult(request.getRequestPut(), response.getResponsePut());
            case RESPONSE_DELETE_RANGE -> deleteResult(response.getResponseDeleteRange());
            case RESPONSE_TXN -> txnResult(request.getRequestTxn(), response.getResponseTxn());
            case RESPONSE_NOT_SET -> throw new IllegalStateException("empty response in a transaction");
        };
    }

    static Optional<LeaseInfo> leaseInfo(LeaseTimeToLiveResponse response) {
        if (response.getTTL() < 0) return Optional.empty();
        return Optional.of(new LeaseInfo(
                response.getID(),
                Duration.ofSeconds(response.getGrantedTTL()),
                Duration.ofSeconds(response.getTTL()),
                response.getKeysList().stream().map(ProtoConverter::bytes).toList()));
    }
}
