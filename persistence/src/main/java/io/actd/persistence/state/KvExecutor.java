package io.actd.persistence.state;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.RevisionEvents;
import io.actd.persistence.mvcc.WriteTxn;
import io.actd.persistence.state.DeferredResponse.Read;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.CompactionResponse;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DeleteRangeResponse;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.mvcc.KeyValue;
import org.jspecify.annotations.Nullable;

/**
 * Executes puts, deletes and compactions (spec store.md), including the operations inside a txn. Writer thread only.
 */
final class KvExecutor {
    private final MvccStore store;
    private final LeaseTable leases;
    private final QuotaTable quotas;
    private final ResponseHeaders headers;

    KvExecutor(MvccStore store, LeaseTable leases, QuotaTable quotas, ResponseHeaders headers) {
        this.store = store;
        this.leases = leases;
        this.quotas = quotas;
        this.headers = headers;
    }

    CommandResult put(PutRequest request) {
        // The lease is checked before the key (spec P-7).
        if (request.getLease() != 0 && !leases.exists(request.getLease())) {
            return CommandResult.failure(EtcdError.LEASE_NOT_FOUND); // spec P-2
        }
        var txn = store.write();
        var previous = previous(txn, request);
        if (previous == null && (request.getIgnoreValue() || request.getIgnoreLease())) {
            txn.commit();
            return CommandResult.failure(EtcdError.KEY_NOT_FOUND); // spec P-5, P-6
        }
        var overQuota = quotas.isEmpty() ? null : quotas.newCheck().check(request);
        if (overQuota != null) {
            txn.commit();
            return overQuota;
        }
        var reads = new DeferredResponse.Builder();
        put(txn, request, previous, reads);
        var events = commit(txn, reads);
        var response = PutResponse.newBuilder().setHeader(headers.at(store.revision()));
        return CommandResult.success(response.build(), events).with(reads, store);
    }

    CommandResult deleteRange(DeleteRangeRequest request) {
        var txn = store.write();
        var reads = new DeferredResponse.Builder();
        var response = deleteRange(txn, request, reads);
        var events = commit(txn, reads);
        return CommandResult.success(
                        response.setHeader(headers.at(store.revision())).build(), events)
                .with(reads, store);
    }

    CommandResult compact(CompactionRequest request) {
        var error = store.compact(request.getRevision());
        if (error != null) return CommandResult.failure(error);
        var response = CompactionResponse.newBuilder().setHeader(headers.at(store.revision()));
        return CommandResult.success(response.build()).withCompaction();
    }

    /** Executes a put inside a txn that has passed its checks. */
    void putIn(WriteTxn txn, PutRequest request, DeferredResponse.Builder reads) {
        put(txn, request, previous(txn, request), reads);
    }

    /** Returns the response without its header and key-values. */
    DeleteRangeResponse.Builder deleteRange(WriteTxn txn, DeleteRangeRequest request, DeferredResponse.Builder reads) {
        // spec D-2
        reads.add(request.getPrevKv() ? Read.previous(request.getKey(), request.getRangeEnd(), txn.position()) : null);
        long deleted = txn.delete(KeyRange.of(request.getKey(), request.getRangeEnd()), leases::detach); // spec D-4
        return DeleteRangeResponse.newBuilder().setDeleted(deleted);
    }

    /** Like {@link #commit(WriteTxn)}, and counts the reads that the response needs. */
    static @Nullable RevisionEvents commit(WriteTxn txn, DeferredResponse.Builder reads) {
        txn.countRanges(reads.count());
        return commit(txn);
    }

    /** Commits a write and returns its events, or null if it changed nothing. */
    static @Nullable RevisionEvents commit(WriteTxn txn) {
        boolean changed = txn.hasChanges();
        var events = txn.events();
        long revision = txn.commit();
        if (!changed) return null;
        return events.isEmpty() ? RevisionEvents.omitted(revision) : new RevisionEvents(revision, events);
    }

    private static @Nullable KeyValue previous(WriteTxn txn, PutRequest request) {
        return request.getIgnoreValue() || request.getIgnoreLease() ? txn.get(request.getKey()) : null;
    }

    private void put(WriteTxn txn, PutRequest request, @Nullable KeyValue previous, DeferredResponse.Builder reads) {
        var key = request.getKey();
        var value = request.getValue();
        long lease = request.getLease();
        if (previous != null) {
            if (request.getIgnoreValue()) value = previous.getValue();
            if (request.getIgnoreLease()) lease = previous.getLease();
        }
        reads.add(request.getPrevKv() ? Read.previous(key, ByteString.EMPTY, txn.position()) : null); // spec P-4
        txn.put(key, value, lease);
        leases.attach(key, lease); // spec P-3, L-9
    }
}
