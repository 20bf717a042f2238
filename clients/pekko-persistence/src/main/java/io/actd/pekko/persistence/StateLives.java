package io.actd.pekko.persistence;

import io.actd.client.KeyValue;
import java.util.ConcurrentModificationException;
import java.util.LinkedHashMap;

/**
 * Remembers when the key of each durable state that this node has read or written was created. A key that was created
 * at another time belongs to the successor of a deleted entity, whatever its revision. Pekko does not tell the plugin
 * which actor calls it, so two actors of one node cannot be told apart. Thread-safe.
 */
final class StateLives {
    /** For a state that is forgotten, only the revision is checked. */
    private static final long MAX_BYTES = 16 << 20;

    private static final int BYTES_PER_ENTRY = 160;

    /** The least recently used comes first. */
    private final LinkedHashMap<String, Long> createRevisions = new LinkedHashMap<>(16, 0.75f, true);

    private long bytes;

    /** @param createRevision 0 if the key does not exist */
    synchronized void seen(String id, long createRevision) {
        forget(id);
        if (createRevision == 0) return;
        createRevisions.put(id, createRevision);
        bytes += bytesOf(id);
        while (bytes > MAX_BYTES) forget(createRevisions.keySet().iterator().next());
    }

    private void forget(String id) {
        if (createRevisions.remove(id) != null) bytes -= bytesOf(id);
    }

    private static long bytesOf(String id) {
        return BYTES_PER_ENTRY + (long) Character.BYTES * id.length();
    }

    /** Throws if the key is not the one that this node has last seen. */
    synchronized void requireSame(String id, KeyValue stored) {
        var seen = createRevisions.get(id);
        if (seen != null && seen != stored.createRevision()) {
            throw new ConcurrentModificationException(id + " was deleted, and another writer has created it again");
        }
    }
}
