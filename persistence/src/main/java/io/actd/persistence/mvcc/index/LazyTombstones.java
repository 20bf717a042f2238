package io.actd.persistence.mvcc.index;

import io.actd.persistence.backend.AbstractCursor;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.buffer.LazyRecords;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The tombstone records of one large range delete, until they are flushed. A tombstone holds only its key, and the
 * index has both that and its revision, so the records are computed from the index. Their sub revisions are consecutive
 * and in key order.
 *
 * <p>A compaction can remove them from the index only after they are flushed. A cursor that is still open then reads
 * them from the backend.
 */
public final class LazyTombstones implements LazyRecords {
    /** One of this many keys is kept, as a place at which a cursor can start. */
    private static final int KEYS_PER_SAMPLE = 1024;

    private final BufferedBackend backend;
    private final KeySlice range;
    private final long main;
    private final int firstSub;
    // These do not change once the write buffer has this object.
    private final List<byte[]> samples = new ArrayList<>();
    private int size;
    private long bytes;

    public LazyTombstones(BufferedBackend backend, KeySlice range, long main, int firstSub) {
        this.backend = backend;
        this.range = range;
        this.main = main;
        this.firstSub = firstSub;
    }

    /** Adds the key with the next sub revision. The array may be retained. */
    public void add(byte[] key) {
        if (size++ % KEYS_PER_SAMPLE == 0) samples.add(key);
        bytes += RevisionKeys.TOMBSTONE_LENGTH + KeyValueDecoder.tombstoneBytes(key);
    }

    @Override
    public byte[] firstKey() {
        return recordKey(0);
    }

    private byte[] recordKey(int position) {
        return RevisionKeys.tombstone(main, firstSub + position);
    }

    @Override
    public long bytes() {
        return bytes;
    }

    @Override
    public long heapBytes() {
        return samples.stream().mapToLong(KeyNode::heapBytes).sum();
    }

    @Override
    public Backend.Cursor scan(byte[] from, byte @Nullable [] to) {
        return new Cursor(lowerBound(from), to == null ? size : lowerBound(to));
    }

    /** Returns the position of the first record at or after this record key. */
    private int lowerBound(byte[] key) {
        int low = 0;
        int high = size;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(recordKey(middle), key) < 0) low = middle + 1;
            else high = middle;
        }
        return low;
    }

    private final class Cursor extends AbstractCursor {
        private final int end;
        private int next;
        private KeySlice.@Nullable Cursor keys;

        Cursor(int first, int end) {
            this.next = first;
            this.end = end;
        }

        @Override
        public boolean next() {
            while (next < end) {
                key = recordKey(next);
                var deleted = findKey(next++);
                value = deleted != null ? KeyValueDecoder.tombstone(deleted) : backend.get(Bucket.KEY, key);
                if (value != null) return true;
            }
            return false;
        }

        /** Returns the deleted key at a position, or null if a compaction has removed it from the index. */
        private byte @Nullable [] findKey(int position) {
            if (keys == null) {
                keys = range.from(samples.get(position / KEYS_PER_SAMPLE)).ascendingChangedAfter(main - 1);
            }
            while (keys.next()) {
                var history = keys.history();
                for (int at = history.find(main); at >= 0 && history.main(at) == main; at--) {
                    if (history.sub(at) == firstSub + position) return keys.key();
                }
            }
            return null;
        }

        @Override
        public void seek(byte[] target) {
            int position = lowerBound(target);
            if (position <= next) return;
            next = position;
            keys = null;
        }
    }
}
