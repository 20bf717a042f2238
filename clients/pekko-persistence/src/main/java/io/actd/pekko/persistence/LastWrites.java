package io.actd.pekko.persistence;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import org.jspecify.annotations.Nullable;

/**
 * The last write of each recently active entity, which makes the condition of its next write cheaper. An entry can be
 * stale, but that condition then fails. The size is bounded in bytes. Thread-safe.
 */
final class LastWrites {
    private static final long MAX_BYTES = 16 << 20;
    private static final int ENTRY_BYTES = 250;

    /**
     * @param number the entity's highest sequence number, or the revision that it gave its durable state
     * @param modRevision that of the key which has the number
     * @param tag the tag of a durable state; empty for none, and for events
     * @param metadata that of a migrated {@link StoredState}, which has a fixed size
     */
    record Write(
            long number,
            long modRevision,
            String tag,
            @Nullable Payload metadata) {
        Write(long sequence, long modRevision) {
            this(sequence, modRevision, "", null);
        }
    }

    private final Cache<String, Write> writes = Caffeine.newBuilder()
            .executor(Runnable::run)
            .maximumWeight(MAX_BYTES)
            .<String, Write>weigher((id, write) -> ENTRY_BYTES + 2 * (id.length() + write.tag.length()))
            .build();

    /** Returns the entity's last write if that has this number. */
    @Nullable
    Write get(String id, long number) {
        var write = writes.getIfPresent(id);
        return write != null && write.number == number ? write : null;
    }

    void put(String id, Write write) {
        writes.put(id, write);
    }

    void remove(String id) {
        writes.invalidate(id);
    }
}
