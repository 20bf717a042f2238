package io.actd.persistence.backend;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An ordered list of puts and deletions. Not thread-safe. */
public final class WriteBatch {
    /**
     * One put or deletion. Never compared, so array components are harmless.
     *
     * @param value null for a deletion
     * @param prepared whether {@link Backend#prepare} has replaced the value with what the database stores
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Mutation(Bucket bucket, byte[] key, byte @Nullable [] value, boolean prepared) {}

    private final List<Mutation> mutations = new ArrayList<>();

    /** Appends a put. The arrays are retained, not copied. */
    public void put(Bucket bucket, byte[] key, byte[] value) {
        mutations.add(new Mutation(bucket, key, value, false));
    }

    /** Appends a deletion. The array is retained, not copied. */
    public void delete(Bucket bucket, byte[] key) {
        mutations.add(new Mutation(bucket, key, null, false));
    }

    /** Returns the live, modifiable list of mutations. */
    public List<Mutation> mutations() {
        return mutations;
    }

    /** Returns the total length of the keys and values. */
    public long bytes() {
        long bytes = 0;
        for (var record : mutations) bytes += record.key.length + (record.value == null ? 0L : record.value.length);
        return bytes;
    }

    public boolean isEmpty() {
        return mutations.isEmpty();
    }
}
