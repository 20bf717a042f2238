package io.actd.persistence.mvcc.read;

import io.actd.persistence.mvcc.index.KeyHistory;
import io.actd.persistence.mvcc.index.ReadRevision;
import io.actd.protocol.ExtensionApi;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The revisions and lengths of the records that a read needs, in the order of its result. */
@ExtensionApi
public final class RangeSelection {
    /** The minimum cost of a key, which accounts for the time to visit it and the memory of its decoded form. */
    public static final int MIN_KEY_BYTES = 512;

    // Element 2i is the main revision. Element 2i + 1 has the length in its upper half, and the sub revision below.
    private long[] words = new long[2];
    private int size;
    private long bytes;
    /** Whether the records are added to the cache when they are read. */
    boolean fillsCache = true;
    /** Whether further reads will need many of the records that are stored near these. */
    boolean readsAround;

    /** Adds the key-value that a read at this point sees. Returns false if there is none. */
    boolean addIfLive(@Nullable KeyHistory history, ReadRevision revision) {
        if (history == null) return false;
        int at = revision.liveIn(history);
        if (at >= 0) add(history, at);
        return at >= 0;
    }

    /** Adds the change at this position of a key's history. */
    public void add(KeyHistory history, int at) {
        add(history.main(at), history.sub(at), history.recordBytes(at));
    }

    void add(long main, int sub, long recordBytes) {
        if (2 * size == words.length) words = Arrays.copyOf(words, Math.max(32, 4 * size));
        words[2 * size] = main;
        words[2 * size + 1] = recordBytes << 32 | sub;
        bytes += recordBytes;
        size++;
    }

    /** Returns the length of all records. */
    long bytes() {
        return bytes;
    }

    int recordBytes(int at) {
        return (int) (words[2 * at + 1] >>> 32);
    }

    int size() {
        return size;
    }

    long main(int at) {
        return words[2 * at];
    }

    int sub(int at) {
        return (int) words[2 * at + 1];
    }
}
