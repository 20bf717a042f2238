package io.actd.persistence.backend;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Rows to put and delete, in order. Not thread-safe. */
public final class WriteBatch {
    /**
     * Never compared, so arrays do no harm.
     *
     * @param value null to delete
     */
    @SuppressWarnings("ArrayRecordComponent")
    public record Mutation(Bucket bucket, byte[] key, byte @Nullable [] value) {}

    private final List<Mutation> mutations = new ArrayList<>();

    public void put(Bucket bucket, byte[] key, byte[] value) {
        mutations.add(new Mutation(bucket, key, value));
    }

    public void delete(Bucket bucket, byte[] key) {
        mutations.add(new Mutation(bucket, key, null));
    }

    public List<Mutation> mutations() {
        return mutations;
    }

    public boolean isEmpty() {
        return mutations.isEmpty();
    }
}
