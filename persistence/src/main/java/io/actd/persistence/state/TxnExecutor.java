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
 * TX-8, TX-12). Writing txns belong to the writer thread, reading ones to any.
 */
final class TxnExecutor {
    private final MvccStore store;
    private final LeaseTable leases;
    private final KvExecutor kv;
    private final ResponseHeaders headers;

    TxnExecutor(MvccStore store, LeaseTable leases, KvExecutor kv, ResponseHeaders headers) {
        this.store = store;
        this.leases = leases;
        this.kv = kv;
        this.headers = headers;
    }

    CommandResult write(TxnRequest request) {
        var before = new TxnReadView(store);
        var path = TxnPath.choose(before, request);
        var refusal = new TxnChecks(before, leases, store.compactedRevision()).check(path);
        var txn = store.write();
        txn.countRanges(before.reads());
        if (refusal != null) {
            txn.end();
            return CommandResult.refused(refusal);
        }
        var run = new Run(before.revision(), txn);
        var response = run.all(path);
        var events = KvExecutor.end(txn, run.reads);
        return CommandResult.wrote(
                        response.setHeader(headers.at(store.revision())).build(), events)
                .with(run.reads, store);
    }

    /**
     * Evaluates a txn of ranges only, at one revision (spec TX-17). Any thread.
     *
     * @throws ReadCompactedException if a compaction has passed that revision meanwhile
     */
    DeferredResponse read(TxnRequest request) {
        var before = new TxnReadView(store);
        var path = TxnPath.choose(before, request);
        var refusal = new TxnChecks(before, leases, store.compactedRevision()).check(path);
        if (refusal != null) throw new RequestException(refusal);
        // Throws if the compares may have missed key-values.
        store.read(before.revision()).close();
        var run = new Run(before.revision(), null);
        var response = run.all(path).setHeader(headers.at(before.revision()));
        store.operations().read(before.reads() + run.reads.count());
        return run.reads.build(store, response.build());
    }

    /** One execution of a chosen path. It reads no key-values for the response, and only notes where they are. */
    private final class Run {
        private final long beginRevision;
        /** Null in a read-only txn. */
        private final @Nullable WriteTxn txn;

        private final DeferredResponse.Builder reads = new DeferredResponse.Builder();

        Run(long beginRevision, @Nullable WriteTxn txn) {
            this.beginRevision = beginRevision;
            this.txn = txn;
        }

        /** In list order, depth first; one answer per operation (spec TX-10). */
        TxnResponse.Builder all(TxnPath path) {
            var response = TxnResponse.newBuilder().setSucceeded(path.succeeded()); // spec TX-11
            int nested = 0;
            for (RequestOp op : path.ops()) {
                response.addResponses(
                        op.hasRequestTxn()
                                ? ResponseOp.newBuilder()
                                        .setResponseTxn(nested(path.nested().get(nested++)))
                                : one(op));
            }
            return response;
        }

        /** The header of a nested txn is present, but all zero (spec H-2). */
        private TxnResponse.Builder nested(TxnPath path) {
            return all(path).setHeader(ResponseHeader.getDefaultInstance());
        }

        private ResponseOp.Builder one(RequestOp op) {
            var answer = ResponseOp.newBuilder();
            switch (op.getRequestCase()) {
                case REQUEST_RANGE -> {
                    reads.add(Read.of(op.getRequestRange(), position()));
                    answer.setResponseRange(RangeResponse.newBuilder().setHeader(header()));
                }
                case REQUEST_PUT -> {
                    kv.putIn(Objects.requireNonNull(txn), op.getRequestPut(), reads);
                    answer.setResponsePut(PutResponse.newBuilder().setHeader(header()));
                }
                case REQUEST_DELETE_RANGE -> {
                    var deleted = kv.deleteRange(Objects.requireNonNull(txn), op.getRequestDeleteRange(), reads);
                    answer.setResponseDeleteRange(deleted.setHeader(header()));
                }
                case REQUEST_TXN, REQUEST_NOT_SET -> {} // handled above; refused by validation (spec TX-3)
            }
            return answer;
        }

        private ReadRevision position() {
            return txn == null ? ReadRevision.of(beginRevision) : txn.position();
        }

        /** Only the revision: begin, or one more as soon as anything was changed (spec R-8). */
        private ResponseHeader header() {
            return ResponseHeader.newBuilder().setRevision(position().main()).build();
        }
    }
}
