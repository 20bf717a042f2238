package io.actd.persistence.mvcc.index;

import static io.actd.persistence.backend.Varints.putVarint;
import static io.actd.persistence.backend.Varints.readVarint;

import io.actd.persistence.mvcc.revision.KeyChange;
import io.actd.protocol.ExtensionApi;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The uncompacted changes of one key, oldest first. It holds their revisions and sizes, but no values. Immutable as
 * seen by readers.
 *
 * <p>Example: a key that is put at 2, put at 5, deleted at 7 and put at 9 (sub revision 3) has the history {@code [2.0,
 * 5.0, 7.0 t, 9.3]}, create revision 9 and version 1. A lookup at revision 6 finds 5.0, and one at 8 finds the
 * tombstone 7.0. Compacting at 6 leaves {@code [5.0, 7.0 t, 9.3]}, and at 7 {@code [9.3]}. A history always starts with
 * a put.
 *
 * <p>A history shares its arrays with later histories of the key: the single writer appends after {@code size}, where
 * no reader of this object looks.
 */
@ExtensionApi
public final class KeyHistory {
    /** Seven varints of at most ten bytes. */
    static final int MAX_PACKED_BYTES = 70;

    /**
     * The number of changes per array. A long history is never copied as a whole, which would briefly double its
     * memory.
     */
    private static final int CHUNK = 1024;

    private static final long[][] NO_CHUNKS = {};

    /** What precedes the first put of a key. It never leaves this class. */
    private static final KeyHistory EMPTY = new KeyHistory(NO_CHUNKS, new long[0], 0, 0, 0, 0, 0, 0);

    /** Computes the new history of a key, or null to remove the key. */
    public interface Update {
        @Nullable
        KeyHistory apply(byte[] key, KeyHistory history);
    }

    /** Full arrays with the changes before {@link #changes}. */
    private final long[][] chunks;
    /** The number of compacted changes at the start of the first chunk. */
    private final int skipped;
    // Element 2i is the main revision. Element 2i + 1 has the record size in its upper half, and sub * 2, plus 1
    // for a tombstone, in its lower half.
    private final long[] changes;
    private final int size;

    /** The length of the key plus that of its newest value, or 0 if the newest change is a tombstone. */
    public final int liveBytes;

    // These describe the newest key-value, and are 0 if the newest change is a tombstone.
    public final long createRevision;
    public final long version;
    public final long lease;

    private KeyHistory(
            long[][] chunks,
            long[] changes,
            int skipped,
            int size,
            int liveBytes,
            long createRevision,
            long version,
            long lease) {
        this.chunks = chunks;
        this.skipped = skipped;
        this.changes = changes;
        this.size = size;
        this.liveBytes = liveBytes;
        this.createRevision = createRevision;
        this.version = version;
        this.lease = lease;
    }

    /** Returns the number of changes. Their positions start at 0. */
    public int size() {
        return size;
    }

    /** Returns the position of the newest change at or below {@code revision}, or -1 if there is none. */
    public int find(long revision) {
        if (main(size - 1) <= revision) return size - 1;
        int low = 0;
        int high = size - 1;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (main(middle) <= revision) low = middle + 1;
            else high = middle;
        }
        return low - 1;
    }

    private long word(int position, int word) {
        int chunk = (position + skipped) / CHUNK;
        return (chunk < chunks.length ? chunks[chunk] : changes)[(position + skipped) % CHUNK * 2 + word];
    }

    /** The position of a change in {@link #changes}; negative if it is in a chunk. */
    private int inChanges(int position) {
        return position + skipped - chunks.length * CHUNK;
    }

    /** Returns the revision of a change. */
    public long main(int position) {
        return word(position, 0);
    }

    /** Returns the place of a change among those of its revision. */
    public int sub(int position) {
        return (int) word(position, 1) >>> 1;
    }

    /**
     * Returns the size of the stored key-value, or 0 for a tombstone. It lets a reader size its response without
     * reading any record.
     */
    public int recordBytes(int position) {
        return (int) (word(position, 1) >>> 32);
    }

    /** Returns whether a change is a delete. */
    public boolean isTombstone(int position) {
        return (word(position, 1) & 1) != 0;
    }

    private KeyHistory append(
            long newMain, long word, int newLiveBytes, long newCreateRevision, long newVersion, long newLease) {
        var full = chunks;
        var target = changes;
        int position = inChanges(size);
        if (position == CHUNK) {
            full = Arrays.copyOf(chunks, chunks.length + 1);
            full[chunks.length] = changes;
            target = new long[2];
            position = 0;
        } else if (2 * position == changes.length) {
            // Deletes are accepted even when memory is full, so they reserve no capacity for later changes.
            target = Arrays.copyOf(changes, 2 * (newVersion == 0 ? position + 1 : Math.clamp(2L * position, 1, CHUNK)));
        }
        target[2 * position] = newMain;
        target[2 * position + 1] = word;
        return new KeyHistory(full, target, skipped, size + 1, newLiveBytes, newCreateRevision, newVersion, newLease);
    }

    private KeyHistory suffixFrom(int first) {
        int position = inChanges(first);
        // Always a copy, because the writer may be appending to the array.
        var rest = Arrays.copyOfRange(changes, 2 * Math.max(0, position), 2 * inChanges(size));
        if (position >= 0) {
            return new KeyHistory(NO_CHUNKS, rest, 0, size - first, liveBytes, createRevision, version, lease);
        }
        var full = Arrays.copyOfRange(chunks, (first + skipped) / CHUNK, chunks.length);
        return new KeyHistory(
                full, rest, (first + skipped) % CHUNK, size - first, liveBytes, createRevision, version, lease);
    }

    /** Estimates the heap used while the history is not packed, in bytes. */
    long heapBytes() {
        return 72 + Long.BYTES * (changes.length + 2L * CHUNK * chunks.length);
    }

    private static long putWord(int sub, int recordBytes) {
        return (long) recordBytes << 32 | (long) sub << 1;
    }

    private static long tombstoneWord(int sub) {
        return (long) sub << 1 | 1;
    }

    /** Returns a history with a stored change. It is null for a deletion whose put is compacted. */
    static @Nullable KeyHistory with(KeyChange change, @Nullable KeyHistory existing) {
        long main = change.main();
        if (change.recordBytes() == 0) return existing == null ? null : existing.deleted(main, change.sub());
        // The create revision and the version cannot be derived, because earlier changes may be compacted.
        long word = putWord(change.sub(), change.recordBytes());
        var before = existing == null ? EMPTY : existing;
        return before.append(main, word, change.liveBytes(), change.createRevision(), change.version(), change.lease());
    }

    public KeyHistory deleted(long main, int sub) {
        return append(main, tombstoneWord(sub), 0, 0, 0, 0);
    }

    /**
     * Returns true for a single put, with or without a tombstone after it, so that a delete never unpacks a history.
     */
    boolean isPackable() {
        return size() == (isLive() ? 1 : 2);
    }

    /** Encodes a history that {@link #isPackable} as varints. */
    void pack(ByteBuffer out) {
        putVarint(out, main(0));
        putVarint(out, sub(0));
        putVarint(out, recordBytes(0));
        putVarint(out, version << 1 | (lease == 0 ? 0 : 1));
        putVarint(out, isLive() ? main(0) - createRevision : main(1) - main(0));
        putVarint(out, isLive() ? recordBytes(0) - liveBytes : sub(1));
        if (lease != 0) putVarint(out, lease);
    }

    static KeyHistory unpack(ByteBuffer in) {
        long main = readVarint(in);
        int sub = (int) readVarint(in);
        int recordBytes = (int) readVarint(in);
        long versionAndFlag = readVarint(in);
        long version = versionAndFlag >>> 1;
        long distance = readVarint(in);
        int last = (int) readVarint(in);
        long lease = (versionAndFlag & 1) == 0 ? 0 : readVarint(in);
        long[] put = {main, putWord(sub, recordBytes)};
        return version > 0
                ? new KeyHistory(NO_CHUNKS, put, 0, 1, recordBytes - last, main - distance, version, lease)
                : new KeyHistory(NO_CHUNKS, put, 0, 1, 0, 0, 0, 0).deleted(main + distance, last);
    }

    /** Returns the revision of the newest change. */
    public long lastChange() {
        return main(size() - 1);
    }

    /**
     * Returns the oldest revision at which a compaction removes a change, or {@link Long#MAX_VALUE} if there is none.
     */
    long compactableAt() {
        return size() == 1 ? Long.MAX_VALUE : main(1);
    }

    /** Returns true if the newest change is a put. */
    public boolean isLive() {
        return version > 0;
    }

    /** Returns true if the key existed at {@code revision}. */
    public boolean isLiveAt(long revision) {
        int position = find(revision);
        return position >= 0 && !isTombstone(position);
    }

    /**
     * Returns the history after a compaction (spec FM-67): this object if nothing is removed, null if everything is. A
     * tombstone at exactly that revision is removed here, but its record stays for watches, which then bypass the
     * index. Otherwise "delete, then compact" would free no memory.
     */
    public @Nullable KeyHistory compacted(long revision) {
        int first = firstKept(revision);
        if (first == size()) return null;
        return first == 0 ? this : suffixFrom(first);
    }

    /**
     * Returns the position of the first change that a compaction at this revision keeps, or the size if it keeps none.
     */
    public int firstKept(long revision) {
        int newest = find(revision);
        return newest < 0 || isTombstone(newest) ? newest + 1 : newest;
    }
}
