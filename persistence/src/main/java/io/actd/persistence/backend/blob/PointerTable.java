package io.actd.persistence.backend.blob;

import com.google.common.collect.Lists;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BlobPointer;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordBlock;
import io.actd.persistence.backend.WriteBatch;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A packed copy in memory of the pointers of bucket {@code key}. It spares a read the lookup in the database, lets a
 * hash be combined from checksums, and knows the live bytes of each blob file.
 *
 * <p>The table is empty at first, and is loaded from the database in ascending order while the store is in use. Any
 * thread may call {@link #find}, {@link #firstBlock}, {@link #covers} and {@link #heapBytes}. For all other methods the
 * caller must exclude writes to the database.
 */
final class PointerTable {
    /** By their first keys. Guarded by this. */
    private final NavigableMap<byte[], RecordBlock> blocks = new TreeMap<>(Arrays::compareUnsigned);

    private final Map<Long, Long> liveBytes = new HashMap<>();
    /** The table has all records below this key. Null once it is complete. */
    private volatile byte @Nullable [] unloaded = {};

    private volatile long heapBytes;

    long heapBytes() {
        return heapBytes;
    }

    boolean isComplete() {
        return unloaded == null;
    }

    /** Returns whether the table is loaded up to and including this key. */
    boolean covers(byte[] key) {
        var end = unloaded;
        return end == null || Arrays.compareUnsigned(key, end) < 0;
    }

    /** Returns the uncompressed length of the values in a file to which pointers lead. The table must be complete. */
    long liveBytes(long file) {
        return liveBytes.getOrDefault(file, 0L);
    }

    /** Returns null if the table has no such record. */
    @Nullable
    BlobPointer find(byte[] key) {
        var block = firstBlock(key);
        return block == null ? null : block.find(key);
    }

    /** Returns the first block that has a key at or above this one, or null if there is none. */
    synchronized @Nullable RecordBlock firstBlock(byte[] from) {
        var block = blocks.floorEntry(from);
        if (block == null || Arrays.compareUnsigned(block.getValue().lastKey(), from) < 0) {
            block = blocks.higherEntry(from);
        }
        return block == null ? null : block.getValue();
    }

    /** Loads further records, up to the one that reaches {@code maxBytes}. A failure changes nothing. */
    void load(Backend database, int maxBytes) {
        var from = unloaded;
        if (from == null) return;
        var loaded = new WriteBatch();
        try (var records = database.scan(Bucket.KEY, from, null)) {
            boolean more = records.next();
            for (long bytes = 0; more && bytes < maxBytes; more = records.next()) {
                loaded.put(Bucket.KEY, records.key(), records.value());
                bytes += (long) records.key().length + records.value().length;
            }
            from = more ? records.key() : null;
        }
        var editor = new Editor();
        for (var record : loaded.mutations()) editor.set(record.key(), record.value());
        editor.commit();
        unloaded = from;
    }

    /** Follows a write to the database. */
    void update(WriteBatch written) {
        var editor = new Editor();
        for (var record : written.mutations()) {
            if (record.bucket() == Bucket.KEY && covers(record.key())) editor.set(record.key(), record.value());
        }
        editor.commit();
    }

    /** Changes one block at a time. Keys usually arrive in ascending order, so each block is packed only once. */
    private final class Editor {
        private final List<RecordBlock> replaced = new ArrayList<>();
        private final NavigableMap<byte[], BlobPointer> records = new TreeMap<>(Arrays::compareUnsigned);
        // The keys that belong to the open block. Nothing is open if `from` is null, and a null `to` means no bound.
        private byte @Nullable [] from;
        private byte @Nullable [] to;

        /** @param stored what the database has for the key, or null if it is deleted */
        void set(byte[] key, byte @Nullable [] stored) {
            if (from == null
                    || Arrays.compareUnsigned(key, from) < 0
                    || (to != null && Arrays.compareUnsigned(key, to) >= 0)) {
                open(key);
            }
            if (stored == null) {
                count(records.remove(key), -1);
                return;
            }
            var pointer = BlobPointer.decode(stored);
            count(pointer, 1);
            count(records.put(key, pointer != null ? pointer : BlobPointer.inline(stored)), -1);
        }

        private void count(@Nullable BlobPointer pointer, long sign) {
            if (pointer == null || pointer.isInline()) return;
            if (liveBytes.merge(pointer.file(), sign * pointer.length(), Long::sum) == 0) {
                liveBytes.remove(pointer.file());
            }
        }

        private void open(byte[] key) {
            commit();
            var block = blocks.floorEntry(key);
            from = block == null ? new byte[0] : block.getKey();
            to = blocks.higherKey(key);
            if (block != null) take(block.getValue());
        }

        private void take(RecordBlock block) {
            replaced.add(block);
            for (var record : block.records()) records.put(record.getKey(), record.getValue());
        }

        void commit() {
            if (from == null) return;
            // Deletions shrink blocks, which are merged so that the table shrinks with them.
            var before = records.isEmpty() ? null : blocks.lowerEntry(from);
            if (before != null && before.getValue().size() + records.size() <= RecordBlock.MAX_RECORDS) {
                take(before.getValue());
            }
            var packed = Lists.partition(List.copyOf(records.entrySet()), RecordBlock.MAX_RECORDS).stream()
                    .map(RecordBlock::new)
                    .toList();
            replace(replaced, packed);
            replaced.clear();
            records.clear();
            from = null;
        }
    }

    private synchronized void replace(List<RecordBlock> removed, List<RecordBlock> added) {
        long bytes = heapBytes;
        for (var block : removed) {
            blocks.remove(block.firstKey());
            bytes -= block.heapBytes();
        }
        for (var block : added) {
            blocks.put(block.firstKey(), block);
            bytes += block.heapBytes();
        }
        heapBytes = bytes;
    }
}
