package io.actd.persistence.state;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.state.cluster.ClusterTable;
import io.actd.raft.EntryId;
import io.actd.raft.SnapshotMetadata;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Reads the last applied entry from a backend without loading the store. Blocking I/O. */
public final class ConsistentIndexReader {
    ;

    private ConsistentIndexReader() {}

    /** Returns the last applied entry, or {@link EntryId#ZERO} if the backend has no complete store. */
    public static EntryId entry(Backend engine) {
        return entry(
                engine.get(Bucket.META, ConsistentIndex.CONSISTENT_INDEX),
                engine.get(Bucket.META, ConsistentIndex.TERM));
    }

    /** Returns the last applied entry and the membership as of that entry. */
    public static SnapshotMetadata of(Backend.View view) {
        var entry = entry(get(view, ConsistentIndex.CONSISTENT_INDEX), get(view, ConsistentIndex.TERM));
        return new SnapshotMetadata(entry.index(), entry.term(), ClusterTable.readMembership(view));
    }

    /** Returns true for the record that holds the consistent index (spec FM-68). */
    public static boolean isIndex(Bucket bucket, byte[] key) {
        return bucket == Bucket.META && Arrays.equals(key, ConsistentIndex.CONSISTENT_INDEX);
    }

    private static byte @Nullable [] get(Backend.View view, byte[] key) {
        try (var records = view.scan(Bucket.META, key, null)) {
            return records.next() && Arrays.equals(records.key(), key) ? records.value() : null;
        }
    }

    private static EntryId entry(byte @Nullable [] index, byte @Nullable [] term) {
        return new EntryId(term == null ? 0 : RecordCodec.uint64(term), index == null ? 0 : RecordCodec.uint64(index));
    }
}
