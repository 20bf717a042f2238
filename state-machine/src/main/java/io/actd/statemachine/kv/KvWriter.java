package io.actd.statemachine.kv;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.actd.persistence.mvcc.WriteTxn;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.protocol.Feature;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutOptions;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.ResponseOp;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Operation.BlockedBy;
import io.actd.statemachine.operation.Operation.Cost;
import io.actd.statemachine.operation.Operation.Idempotence;
import io.actd.statemachine.operation.Operation.Kind;
import io.actd.statemachine.operation.Operation.Policy;
import io.actd.statemachine.operation.Operation.Priority;
import io.actd.statemachine.operation.Operation.Result;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.range.DeferredResponse;
import io.actd.statemachine.range.DeferredResponse.Read;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the operations of one command, which have passed their {@link KvChecks}, at one revision. It reads no
 * key-values for the response, and only records where they are. Writer thread only.
 */
final class KvWriter {
    private final State state;
    private final PutOptions options;
    private final LeaseTable leases;
    final WriteTxn txn;
    private final List<@Nullable Read> reads = new ArrayList<>(1);

    KvWriter(State state, PutOptions options) {
        this.state = state;
        this.options = options;
        this.leases = LeaseTable.of(state);
        this.txn = state.store().write();
    }

    static boolean isSet(PutOptions options) {
        return options.getTtlSeconds() > 0 || options.getSequential();
    }

    /** The policy of all writes to keys. */
    static Policy policy(PutOptions options, BlockedBy alarms) {
        var feature = isSet(options) ? Feature.EXTENSIONS : Feature.ETCD;
        return Policy.write(Priority.NORMAL, Kind.WRITE, feature, alarms, Idempotence.DEDUPLICATED);
    }

    /** Adds the cost of the implicit lease to that of the puts. */
    static Cost cost(PutOptions options, long spaceBytes, long heapBytes) {
        var lease = spaceBytes > 0 && options.getTtlSeconds() > 0 ? LeaseTable.LEASE_COST : Cost.LOOKUP;
        return Cost.ofState(spaceBytes + lease.spaceBytes(), heapBytes + lease.heapBytes());
    }

    static PutOptions withLease(PutOptions options, LongSupplier newLeaseId, long minTtlSeconds) {
        if (options.getTtlSeconds() <= 0) return options;
        return options.toBuilder()
                .setTtlSeconds(Math.max(minTtlSeconds, options.getTtlSeconds()))
                .setLeaseId(newLeaseId.getAsLong())
                .build();
    }

    void put(PutRequest request) {
        var key = request.getKey();
        var previous = KvChecks.needsPrevious(request) ? txn.get(key) : null;
        var value = previous != null && request.getIgnoreValue() ? previous.getValue() : request.getValue();
        long lease = previous != null && request.getIgnoreLease() ? previous.getLease() : request.getLease();
        if (options.getTtlSeconds() > 0) {
            lease = options.getLeaseId();
            if (!leases.exists(lease)) leases.grant(lease, options.getTtlSeconds(), lease);
        }
        reads.add(request.getPrevKv() ? Read.previous(key, ByteString.EMPTY, txn.position()) : null); // spec P-4
        txn.put(key, value, lease);
        leases.attach(key, lease); // spec P-3, L-9
    }

    /** Returns the response without its header and key-values (spec D-2, D-4). */
    DeleteRangeResponse.Builder delete(DeleteRangeRequest request) {
        reads.add(request.getPrevKv() ? Read.previous(request.getKey(), request.getRangeEnd(), txn.position()) : null);
        long deleted = txn.delete(KeyRange.of(request.getKey(), request.getRangeEnd()), leases::detach);
        return DeleteRangeResponse.newBuilder().setDeleted(deleted);
    }

    /** Executes an operation of a transaction, other than a nested one. */
    ResponseOp.Builder execute(RequestOp op) {
        if (op.hasRequestRange()) return range(op.getRequestRange(), txn.position(), reads);
        var response = ResponseOp.newBuilder();
        if (op.hasRequestPut()) {
            put(op.getRequestPut());
            response.setResponsePut(PutResponse.newBuilder().setHeader(header(txn.position())));
        } else if (op.hasRequestDeleteRange()) {
            response.setResponseDeleteRange(delete(op.getRequestDeleteRange()).setHeader(header(txn.position())));
        }
        return response;
    }

    static ResponseOp.Builder range(RangeRequest request, ReadRevision position, List<@Nullable Read> reads) {
        reads.add(Read.of(request, position));
        return ResponseOp.newBuilder()
                .setResponseRange(RangeResponse.newBuilder().setHeader(header(position)));
    }

    /** An inner header has only the revision: the initial one, or the next once anything was changed (spec R-8). */
    private static ResponseHeader header(ReadRevision position) {
        return ResponseHeader.newBuilder().setRevision(position.main()).build();
    }

    /** @param withHeader returns the response, given its header */
    Result commit(Function<ResponseHeader, Message.Builder> withHeader) {
        int ranges = reads.size() - Collections.frequency(reads, null);
        txn.countRanges(ranges);
        var events = txn.commitWithEvents();
        var response = withHeader.apply(state.header()).build();
        return new Result(response, ranges == 0 ? null : new DeferredResponse(state.store(), response, reads), events);
    }
}
