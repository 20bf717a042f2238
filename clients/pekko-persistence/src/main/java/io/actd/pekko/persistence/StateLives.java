package io.actd.pekko.persistence;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.actd.client.KeyValue;
import java.util.ConcurrentModificationException;

/**
 * Remembers when the key of each durable state that this node has read or written was created. A key that was created
 * at another time belongs to the successor of a deleted entity, whatever its revision. Pekko does not tell the plugin
 * which actor calls it, so two actors of one node cannot be told apart. Thread-safe.
 */
final class StateLives {
    /** For a state that is forgotten, only the revision is checked. */
    private static final long MAX_BYTES = 16 << 20;

    private static final int BYTES_PER_ENTRY = 160;

    private final Cache<String, Long> createRevisions = Caffeine.newBuilder()
            .maximumWeight(MAX_BYTES)
            .<String, Long>weigher((id, revision) -> BYTES_PER_ENTRY + Character.BYTES * id.length())
            .build();

    /** @param createRevision 0 if the key does not exist */
    void seen(String id, long createRevision) {
        if (createRevision == 0) createRevisions.invalidate(id);
        else createRevisions.put(id, createRevision);
    }

    /** Throws if the key is not the one that this node has last seen. */
    void requireSame(String id, KeyValue stored) {
        var seen = createRevisions.getIfPresent(id);
        if (seen != null && seen != stored.createRevision()) {
            throw new ConcurrentModificationException(id + " was deleted, and another writer has created it again");
        }
    }
}
