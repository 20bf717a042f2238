package io.actd.persistence.mvcc.read;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The records that were last written or read, by revision. A record never changes, so the cache is never stale.
 *
 * <p>The records are in a ring buffer outside the heap, where the garbage collector does not copy them, and a new
 * record overwrites the oldest ones. A hash table has their positions. Positions only grow: a record is intact as long
 * as the end of the buffer is at most one capacity beyond its start. Readers check that after copying, and take no
 * lock. Thread-safe.
 */
public final class RecordCache {
    /**
     * The main revision, the sub revision and the length, which precede each record. Records are aligned to this size.
     */
    private static final int HEADER_BYTES = 16;

    /** The buffer is allocated in segments of this size, when they are first used. */
    private static final int SEGMENT_BYTES = 64 << 10;

    private static final int BYTES_PER_SLOT = 512;

    /** The number of consecutive slots in which a record's position may be. */
    private static final int WAYS = 4;

    private static final int MIN_RECORDS = 16;
    private static final long ABSENT = -1;

    private final long capacity;
    private final ByteBuffer[] segments;
    private final AtomicLongArray positions;

    /** The position after the newest record. It advances before the record is written. */
    private volatile long end;

    /**
     * Creates an empty cache.
     *
     * @param capacityBytes the limit for the records; the table takes another 1/64 of it on the heap
     */
    public RecordCache(long capacityBytes) {
        this.segments = new ByteBuffer[(int) (capacityBytes / SEGMENT_BYTES)];
        this.capacity = (long) segments.length * SEGMENT_BYTES;
        this.positions = new AtomicLongArray((int) (capacity / BYTES_PER_SLOT) + WAYS);
        this.end = 2 * capacity; // an unused slot has position 0, which is thus overwritten
    }

    long capacityBytes() {
        return capacity;
    }

    long allocatedBytes() {
        return Math.min(end - 2 * capacity, capacity);
    }

    /** Adds a record, unless it would displace too many others. */
    public void put(long main, int sub, byte[] record) {
        put(main, sub, ByteBuffer.wrap(record));
    }

    /** The record is the buffer's whole capacity. */
    synchronized void put(long main, int sub, ByteBuffer record) {
        if (record.capacity() >= capacity / MIN_RECORDS) return;
        long position = end;
        end = position + HEADER_BYTES + Math.ceilDiv(record.capacity(), HEADER_BYTES) * (long) HEADER_BYTES;
        VarHandle.storeStoreFence();
        int at = offset(position);
        allocate(position).putLong(at, main).putInt(at + 8, sub).putInt(at + 12, record.capacity());
        for (int done = 0; done < record.capacity(); ) {
            long to = position + HEADER_BYTES + done;
            int length = Math.min(record.capacity() - done, SEGMENT_BYTES - offset(to));
            allocate(to).put(offset(to), record, done, length);
            done += length;
        }
        int first = firstSlot(main, sub);
        int oldest = first;
        for (int slot = first + 1; slot < first + WAYS; slot++) {
            if (positions.get(slot) < positions.get(oldest)) oldest = slot;
        }
        positions.setRelease(oldest, position | tag(main, sub));
    }

    /**
     * Copies a record to {@code target} at {@code offset}. Returns false if it is not cached, and may then have changed
     * those bytes.
     *
     * @param length the length of the record, as the index has it
     */
    boolean copyTo(long main, int sub, ByteBuffer target, int offset, int length) {
        long position = find(main, sub, length);
        if (position == ABSENT) return false;
        for (int done = 0; done < length; ) {
            long from = position + HEADER_BYTES + done;
            int part = Math.min(length - done, SEGMENT_BYTES - offset(from));
            target.put(offset + done, segments[segment(from)], offset(from), part);
            done += part;
        }
        VarHandle.loadLoadFence();
        return isIntact(position);
    }

    private long find(long main, int sub, int length) {
        int first = firstSlot(main, sub);
        for (int slot = first; slot < first + WAYS; slot++) {
            long position = positions.get(slot) - tag(main, sub);
            if (position % HEADER_BYTES != 0 || capacity == 0 || !isIntact(position)) continue;
            var header = segments[segment(position)];
            int at = offset(position);
            if (header.getLong(at) == main && header.getInt(at + 8) == sub && header.getInt(at + 12) == length) {
                return position;
            }
        }
        return ABSENT;
    }

    private boolean isIntact(long position) {
        return end - position <= capacity;
    }

    /**
     * The unused low bits of a slot. They save most visits to the headers of other records, each of which misses the
     * CPU's cache.
     */
    private static long tag(long main, int sub) {
        return (main + sub) & (HEADER_BYTES - 1);
    }

    private int firstSlot(long main, int sub) {
        long hash = (((main << 16) + sub) * 0x9E3779B97F4A7C15L) >>> 32; // Fibonacci hashing
        return (int) ((hash * (positions.length() - WAYS)) >>> 32);
    }

    private ByteBuffer allocate(long position) {
        int index = segment(position);
        if (segments[index] == null) segments[index] = ByteBuffer.allocateDirect(SEGMENT_BYTES);
        return segments[index];
    }

    private int segment(long position) {
        return (int) (position / SEGMENT_BYTES % segments.length);
    }

    private static int offset(long position) {
        return (int) (position % SEGMENT_BYTES);
    }
}
