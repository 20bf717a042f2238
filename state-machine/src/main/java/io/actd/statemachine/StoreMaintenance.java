package io.actd.statemachine;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.mvcc.space.StoreSpace;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.HashResponse;
import java.util.SortedMap;
import java.util.function.Function;
import java.util.function.LongConsumer;

/**
 * The operations on the store as a whole: hashes, views for snapshots, sizes and defragmentation. None of them changes
 * the replicated state. Thread-safe, and still valid after a snapshot is installed.
 */
public record StoreMaintenance(StateView view) {
    /**
     * The approximate size of the records outside bucket {@code key}: consistent index, members and cluster version.
     */
    private static final long METADATA_BYTES = 1024;

    /** Serves HashKV, the hash of the key-value history (spec MT-15). Blocking I/O. */
    public Outcome hashKv(HashKVRequest request) {
        return serve(state -> {
            var result = state.store.hashKv(request.getRevision());
            if (result.error() != null) return Outcome.failure(result.error());
            return Outcome.success(HashKVResponse.newBuilder()
                    .setHeader(state.header(result.storeRevision()))
                    .setHash(result.hash())
                    .setCompactRevision(result.compactRevision())
                    .setHashRevision(result.hashRevision())
                    .build());
        });
    }

    /**
     * Serves Hash, the hash of all buckets. Members agree only if nothing is applied or compacted meanwhile (spec
     * MT-14). Blocking I/O.
     */
    public Outcome hash() {
        return serve(state -> {
            long revision = state.store.revision(); // when hashing begins (spec H-2)
            return Outcome.success(HashResponse.newBuilder()
                    .setHeader(state.header(revision))
                    .setHash(state.backend.hash())
                    .build());
        });
    }

    /** Returns a view of the last flush, which covers at least what was reported as durable. It must be closed. */
    public Backend.View flushedView() {
        return view.readTables(state -> state.backend.flushedView());
    }

    /** Returns the physical size in bytes (spec MT-9), as it would be without compression. */
    public long dbSizeBytes() {
        return view.store().space().sizeBytes();
    }

    /** Returns the part of {@link #dbSizeBytes} that is used by uncompacted records. */
    public long dbSizeInUseBytes() {
        var store = view.store();
        return Math.min(
                store.space().sizeInUseBytes() + METADATA_BYTES, store.space().sizeBytes());
    }

    /**
     * Returns the space of deleted records to the file system, concurrently with reads and writes. Blocking I/O that
     * may take long.
     *
     * @see StoreSpace#defragment
     */
    public void defragment(boolean thorough, LongConsumer pause) {
        view.readTables(state -> {
            state.store.space().defragment(thorough, pause);
            return state;
        });
    }

    /** Returns whether a command that needs this much space would exceed this member's space quota (spec MT-6). */
    public boolean exceedsQuota(long costBytes) {
        long quotaBytes = view.options().quotaBytes();
        return quotaBytes > 0 && costBytes > 0 && dbSizeBytes() + costBytes >= quotaBytes;
    }

    /** Returns the revision of the store after some recent entries, by their index. All members must agree on them. */
    public SortedMap<Long, Long> revisionSamples() {
        return view.current.revisionSamples.byIndex();
    }

    /**
     * Durably marks this store as corrupt, for a fault that its checksums would not reveal after a restart. Blocking
     * I/O.
     */
    public void markCorrupt(String reason) {
        view.current.markCorrupt(reason);
    }

    /** Returns the readers that {@link StateMachine#close} closes instead of waiting for them. */
    public OpenReaders readers() {
        return view.readers;
    }

    private Outcome serve(Function<AppliedState, Outcome> read) {
        try {
            return view.readTables(read);
        } catch (BackendClosedException e) {
            return Outcome.failure(EtcdError.STOPPED);
        }
    }
}
