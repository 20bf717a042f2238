package io.actd.persistence.state;

import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadCompactedException;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.persistence.mvcc.WriteTxn;
import io.actd.persistence.state.DeferredResponse.Read;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.ResponseOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.TxnResponse;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Executes txns: chooses all branches, checks all operations on the path, then runs them at one revision (spec TX-6,
 * TX-8, TX-12). Writes run on the writer thread, and read-only txns on any thread.
 */
final class TxnExecutor {
    private final MvccStore store;
    private final LeaseTable leases;
    private final QuotaTable quotas;
    private final KvExecutor kv;
    private final ResponseHeaders headers;

    TxnExecutor(MvccStore store, LeaseTable leases, QuotaTable quotas, KvExecutor kv, ResponseHeaders headers) {
        this.store = store;
        this.leases = leases;
        this.quotas = quotas;
        this.kv = kv;
        this.headers = headers;
    }

    CommandResult write(TxnRequest request) {
        var before = new TxnReadView(store);
        var path = TxnPath.choose(before, request);
        var error = new TxnChecks(before, leases, store.compactedRevision()).check(path);
        var txn = store.write();
        txn.countRanges(before.reads());
        if (error != null) {
            txn.commit();
            return CommandResult.failure(error);
        }
        var overQuota = quotas.isEmpty() ? null : quotas.newCheck().check(path);
        if (overQuota != null) {
            txn.commit();
            return overQuota;
        }
        var execution = new Execution(before.revision(), txn);
        var response = execution.execute(path);
        var events = KvExecutor.commit(txn, execution.reads);
        return CommandResult.success(
                        response.setHeader(headers.at(store.revision())).build(), events)
                .with(execution.reads, store);
    }

    /**
     * Evaluates a txn of ranges only, at one revision (spec TX-17). Any thread.
     *
     * @throws ReadCompactedException if a compaction has passed that revision meanwhile
     */
    DeferredResponse read(TxnRequest request) {
        var before = new TxnReadView(store);
        var path = TxnPath.choose(before, request);
        var error = new TxnChecks(before, leases, store.compactedRevision()).check(path);
        if (error != null) throw new RequestException(error);
        // Throws if the compares may have missed key-values.
        store.read(before.revision()).close();
        var execution = new Execution(before.revision(), null);
        var response = execution.execute(path).setHeader(headers.at(before.revision()));
        store.operations().recordRead(before.reads() + execution.reads.count());
        return execution.reads.build(store, response.build());
    }

    /** One execution of a chosen path. It reads no key-values for the response, and only records where they are. */
    private final class Execution {
        private final long beginRevision;
        /** Null in a read-only txn. */
        private final @Nullable WriteTxn txn;

        private final DeferredResponse.Builder reads = new DeferredResponse.Builder();

        Execution(long beginRevision, @Nullable WriteTxn txn) {
            this.beginRevision = beginRevision;
            this.txn = txn;
        }

        /** Executes depth first in list order, with one response per operation (spec TX-10). */
        TxnResponse.Builder execute(TxnPath path) {
            var response = TxnResponse.newBuilder().setSucceeded(path.succeeded()); // spec TX-11
            int nested = 0;
            for (RequestOp op : path.ops()) {
                response.addResponses(
                        op.hasRequestTxn()
                                ? ResponseOp.newBuilder()
                                        .setResponseTxn(nested(path.nested().get(nested++)))
                                : executeOp(op));
            }
            return response;
        }

        /** The header of a nested txn is present, but all zero (spec H-2). */
        private TxnResponse.Builder nested(TxnPath path) {
            return execute(path).setHeader(ResponseHeader.getDefaultInstance());
        }

        private ResponseOp.Builder executeOp(RequestOp op) {
            var responseOp = ResponseOp.newBuilder();
            switch (op.getRequestCase()) {
                case REQUEST_RANGE -> {
                    reads.add(Read.of(op.getRequestRange(), position()));
                    responseOp.setResponseRange(RangeResponse.newBuilder().setHeader(header()));
                }
                case REQUEST_PUT -> {
                    kv.putIn(Objects.requireNonNull(txn), op.getRequestPut(), reads);
                    responseOp.setResponsePut(PutResponse.newBuilder().setHeader(header()));
                }
                case REQUEST_DELETE_RANGE -> {
                    var deleted = kv.deleteRange(Objects.requireNonNull(txn), op.getRequestDeleteRange(), reads);
                    responseOp.setResponseDeleteRange(deleted.setHeader(header()));
                }
                case REQUEST_TXN, REQUEST_NOT_SET -> {} // handled above; rejected by validation (spec TX-3)
            }
            return responseOp;
        }

        private ReadRevision position() {
            return txn == null ? ReadRevision.of(beginRevision) : txn.position();
        }

        /** An inner header has only the revision: the initial one, or the next once anything was changed (spec R-8). */
        private ResponseHeader header() {
            return ResponseHeader.newBuilder().setRevision(position().main()).build();
        }
    }
}
