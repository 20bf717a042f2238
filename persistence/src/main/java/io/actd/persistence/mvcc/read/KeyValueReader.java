package io.actd.persistence.mvcc.read;

import com.google.protobuf.WireFormat;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.Varints;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.protocol.mvcc.KeyValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** Fetches records by revision: from the cache, then from the write buffer, then from the backend. Thread-safe. */
public record KeyValueReader(BufferedBackend backend, RecordCache cache, Environment environment) {
    /** A record that is not cached, and the buffer of its length to which it is read. */
    private record Miss(long main, int sub, ByteBuffer target) {
        byte[] key() {
            return RevisionKeys.put(main, sub);
        }

        /** Returns false unless this is a record of the expected length. */
        boolean fill(byte @Nullable [] record) {
            if (record == null || record.length != target.remaining()) return false;
            target.put(0, record);
            return true;
        }
    }

    private static final Comparator<Miss> STORAGE_ORDER =
            Comparator.comparingLong(Miss::main).thenComparingInt(Miss::sub);
    // Up to this many cache misses, point lookups are cheaper than a scan.
    private static final int MAX_POINT_LOOKUPS = 4;
    // A seek costs about as much as skipping this many records.
    private static final int STEPS_BEFORE_SEEK = 8;
    // A read that takes longer than this, plus a nanosecond for each byte, has probably missed the page cache.
    private static final long DISK_READ_NANOS = 50_000;
    // Copying more than this takes longer than handing the read to another thread.
    private static final int MAX_CACHED_READ_BYTES = 32 << 10;

    /** Returns the selected key-values in order, or null if a record does not exist, because it was compacted. */
    @Nullable
    List<KeyValue> getAll(RangeSelection selection, boolean cachedOnly) {
        if (cachedOnly && selection.bytes() > MAX_CACHED_READ_BYTES) throw new CacheMissException();
        var records = new byte[selection.size()][];
        var misses = new ArrayList<Miss>(0);
        for (int i = 0; i < records.length; i++) {
            records[i] = new byte[selection.recordBytes(i)];
            copyIfCached(selection, i, ByteBuffer.wrap(records[i]), misses);
        }
        if (cachedOnly && !misses.isEmpty()) throw new CacheMissException();
        if (!fetch(selection, misses)) return null;
        var keyValues = new ArrayList<KeyValue>(records.length);
        for (var record : records) keyValues.add(KeyValueDecoder.parse(record));
        return keyValues;
    }

    /**
     * Like {@link #getAll}, but writes the key-values as the protobuf field with this number, without decoding them.
     */
    @Nullable
    ByteBuffer writeAll(RangeSelection selection, int field, ByteBuffer encoded) {

        var misses = new ArrayList<Miss>(0);
        for (int i = 0; i < selection.size(); i++) {
            Varints.putVarint(encoded, (long) field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
            Varints.putVarint(encoded, selection.recordBytes(i));
            copyIfCached(selection, i, encoded, misses);
            encoded.position(encoded.position() + selection.recordBytes(i));
        }
        return fetch(selection, misses) ? encoded : null;
    }

    private void copyIfCached(RangeSelection selection, int at, ByteBuffer target, List<Miss> misses) {
        int bytes = selection.recordBytes(at);
        if (!cache.copyTo(selection.main(at), selection.sub(at), target, target.position(), bytes)) {
            misses.add(new Miss(selection.main(at), selection.sub(at), target.slice(target.position(), bytes)));
        }
    }

    /** Reads the records, and caches them if the selection says so. Returns false if one does not exist. */
    private boolean fetch(RangeSelection selection, List<Miss> misses) {
        if (misses.isEmpty()) return true;
        // The backend finds a large record through its pointer in memory. A small one is in the database.
        var large = new ArrayList<Miss>();
        var small = new ArrayList<Miss>();
        for (var miss : misses) {
            (miss.target.remaining() >= BlobBackend.Sizes.DEFAULT.minValueBytes() ? large : small).add(miss);
        }
        if (!fetchLarge(large, selection.readsAround) || !fetchSmall(small)) return false;
        if (selection.fillsCache) misses.forEach(miss -> cache.put(miss.main, miss.sub, miss.target));
        return true;
    }

    /**
     * Key order is random order in the files. Once several reads have waited for the disk, the remaining ones wait at
     * the same time.
     */
    private boolean fetchLarge(List<Miss> misses, boolean readsAround) {
        var missing = new AtomicBoolean();
        var next = new AtomicInteger();
        for (int slow = 0; next.get() < misses.size() && slow < 2 + next.get() / 4; ) {
            if (fetchTimed(misses.get(next.getAndIncrement()), readsAround, missing)) slow++;
        }
        if (next.get() < misses.size()) {
            environment.disk().readInParallel(() -> {
                try {
                    for (int at = next.getAndIncrement(); at < misses.size(); at = next.getAndIncrement()) {
                        fetchTimed(misses.get(at), readsAround, missing);
                    }
                } finally {
                    next.set(misses.size()); // after a failure, the other threads stop too
                }
            });
        }
        return !missing.get();
    }

    /** Reads a record, and returns whether that was slow. */
    private boolean fetchTimed(Miss miss, boolean readsAround, AtomicBoolean missing) {
        var key = miss.key();
        long startNanos = environment.clock().nanoTime();
        if (!backend.stored().tryRead(key, miss.target) && !miss.fill(backend.get(Bucket.KEY, key))) missing.set(true);
        boolean slow = environment.clock().nanoTime() - startNanos > DISK_READ_NANOS + miss.target.remaining();
        if (slow && readsAround) backend.stored().readAround(key);
        return slow;
    }

    // Makes one pass over the records in storage order, and steps over small gaps instead of seeking.
    private boolean fetchSmall(List<Miss> misses) {
        if (misses.size() <= MAX_POINT_LOOKUPS) {
            return misses.stream().allMatch(miss -> miss.fill(backend.get(Bucket.KEY, miss.key())));
        }
        misses.sort(STORAGE_ORDER);
        var first = misses.getFirst();
        var last = misses.getLast();
        try (var records = backend.scan(Bucket.KEY, first.key(), RevisionKeys.start(last.main + 1))) {
            boolean onRecord = records.next();
            for (var miss : misses) {
                var key = miss.key();
                int steps = 0;
                while (onRecord && Arrays.compareUnsigned(records.key(), key) < 0) {
                    if (++steps > STEPS_BEFORE_SEEK || minDistance(records.key(), miss) > STEPS_BEFORE_SEEK) {
                        records.seek(key);
                    }
                    onRecord = records.next();
                }
                if (!onRecord || !Arrays.equals(records.key(), key) || !miss.fill(records.value())) return false;
            }
        }
        return true;
    }

    /** Returns how many records were written at least from this one to the wanted one. */
    private static long minDistance(byte[] key, Miss wanted) {
        long revisions = wanted.main - RevisionKeys.main(key);
        return revisions + wanted.sub - (revisions == 0 ? RevisionKeys.sub(key) : 0);
    }
}
