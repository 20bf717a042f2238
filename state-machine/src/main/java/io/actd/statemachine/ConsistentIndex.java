package io.actd.statemachine;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.raft.EntryId;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.cluster.ClusterTable;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The index and term of the last applied entry, which every flush writes to bucket meta (spec FM-68). */
public final class ConsistentIndex {
    static final byte[] CONSISTENT_INDEX = RecordCodec.utf8("consistent_index");
    static final byte[] TERM = RecordCodec.utf8("term");

    /**
     * [persistent] index of the last applied entry, monotonic; written last, so a reader that sees it sees the effects.
     */
    private volatile long index;
    /** [persistent] its term. */
    private volatile long term;

    /** [volatile] the index in the last flush batch; writer thread only. */
    private long flushedIndex;

    /** Loads the stored index and term, which are 0 in a new store. */
    ConsistentIndex(BufferedBackend backend) {
        var entry = entry(backend.get(Bucket.META, CONSISTENT_INDEX), backend.get(Bucket.META, TERM));
        advanceTo(entry.index(), entry.term());
        flushedIndex = index;
    }

    long index() {
        return index;
    }

    long term() {
        return term;
    }

    void advanceTo(long newIndex, long newTerm) {
        term = newTerm;
        index = newIndex;
    }

    /**
     * Buffers the index and term after everything applied so far. Returns false if nothing was applied since the last
     * call.
     */
    boolean writeIfAdvanced(BufferedBackend backend) {
        if (index == flushedIndex) return false;
        backend.put(Bucket.META, CONSISTENT_INDEX, RecordCodec.uint64(index));
        backend.put(Bucket.META, TERM, RecordCodec.uint64(term));
        flushedIndex = index;
        return true;
    }

    /** Reads the last applied entry, or {@link EntryId#ZERO} if the backend has no complete store. */
    public static EntryId read(Backend engine) {
        return entry(engine.get(Bucket.META, CONSISTENT_INDEX), engine.get(Bucket.META, TERM));
    }

    /** Reads the last applied entry and the membership as of that entry. */
    public static SnapshotMetadata read(Backend.View view) {
        var entry = entry(view.get(Bucket.META, CONSISTENT_INDEX), view.get(Bucket.META, TERM));
        return new SnapshotMetadata(entry.index(), entry.term(), ClusterTable.readMembership(view));
    }

    /** Returns true for the record that holds the consistent index (spec FM-68). */
    public static boolean isIndex(Bucket bucket, byte[] key) {
        return bucket == Bucket.META && Arrays.equals(key, CONSISTENT_INDEX);
    }

    private static EntryId entry(byte @Nullable [] index, byte @Nullable [] term) {
        return new EntryId(term == null ? 0 : RecordCodec.uint64(term), index == null ? 0 : RecordCodec.uint64(index));
    }
}
