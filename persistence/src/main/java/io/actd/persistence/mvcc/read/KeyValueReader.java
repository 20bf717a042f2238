package io.actd.persistence.mvcc.read;

import com.google.protobuf.WireFormat;
import io.actd.persistence.backend.BlobBackend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.Varints;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.mvcc.revision.KeyValueDecoder;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.protocol.mvcc.KeyValue;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Fetches records by revision: from the cache, then from the write buffer, then from the backend. Thread-safe. */
public record KeyValueReader(BufferedBackend backend, RecordCache cache, Clock clock) {
    /** A record that is not cached, with its position in the selection. */
    private record Miss(long main, int sub, int bytes, int position) {}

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
        var keyValues = new KeyValue[selection.size()];
        var misses = new ArrayList<Miss>(0);
        for (int i = 0; i < keyValues.length; i++) {
            var record = new byte[selection.recordBytes(i)];
            if (copyIfCached(selection, i, ByteBuffer.wrap(record), 0, misses))
                keyValues[i] = KeyValueDecoder.parse(record);
        }
        if (cachedOnly && !misses.isEmpty()) throw new CacheMissException();
        boolean complete = misses.isEmpty()
                || fetch(selection, misses, (record, position) -> keyValues[position] = KeyValueDecoder.parse(record));
        return complete ? Arrays.asList(keyValues) : null;
    }

    /** Like {@link #getAll}, but writes the key-values as the protobuf field with this number, without decoding them. */
    @Nullable
    ByteBuffer writeAll(RangeSelection selection, int field, ByteBuffer encoded) {
        var offsets = new int[selection.size()];
        var misses = new ArrayList<Miss>(0);
        for (int i = 0; i < offsets.length; i++) {
            Varints.putVarint(encoded, (long) field << 3 | WireFormat.WIRETYPE_LENGTH_DELIMITED);
            Varints.putVarint(encoded, selection.recordBytes(i));
            offsets[i] = encoded.position();
            copyIfCached(selection, i, encoded, offsets[i], misses);
            encoded.position(offsets[i] + selection.recordBytes(i));
        }
        return fetch(selection, misses, (record, position) -> encoded.put(offsets[position], record)) ? encoded : null;
    }

    private boolean copyIfCached(RangeSelection selection, int at, ByteBuffer target, int offset, List<Miss> misses) {
        boolean cached = cache.copyTo(selection.main(at), selection.sub(at), target, offset, selection.recordBytes(at));
        if (!cached) misses.add(new Miss(selection.main(at), selection.sub(at), selection.recordBytes(at), at));
        return cached;
    }

    /** Passes each record with its position to {@code target}, and caches it if the selection says so. Returns false if one does not exist. */
    private boolean fetch(RangeSelection selection, List<Miss> misses, ObjIntConsumer<byte[]> target) {
        ObjIntConsumer<byte[]> sink = (record, position) -> {
            if (selection.fillsCache) cache.put(selection.main(position), selection.sub(position), record);
            target.accept(record, position);
        };
        if (misses.size() <= MAX_POINT_LOOKUPS) return fetchEach(misses, false, sink);
        misses.sort(STORAGE_ORDER);
        // The backend finds a large record through its pointer in memory. A small one is in the database.
        var large = misses.stream()
                .collect(Collectors.partitioningBy(miss -> miss.bytes >= BlobBackend.Sizes.DEFAULT.minValueBytes()));
        var small = large.getOrDefault(false, List.of());
        return fetchEach(large.getOrDefault(true, List.of()), selection.readsAround, sink)
                && (small.isEmpty() || fetchByScan(small, sink));
    }

    /** Key order is random order in the files, so without {@code readsAround} a list may wait for the disk once for each record. */
    private boolean fetchEach(List<Miss> misses, boolean readsAround, ObjIntConsumer<byte[]> sink) {
        for (var miss : misses) {
            var key = RevisionKeys.put(miss.main, miss.sub);
            long startNanos = readsAround ? clock.nanoTime() : 0;
            var record = backend.get(Bucket.KEY, key);
            if (record == null) return false;
            if (readsAround && clock.nanoTime() - startNanos > DISK_READ_NANOS + record.length)
                backend.stored().readAround(key);
            sink.accept(record, miss.position);
        }
        return true;
    }

    // Makes one pass over the records in storage order, and steps over small gaps instead of seeking.
    private boolean fetchByScan(List<Miss> misses, ObjIntConsumer<byte[]> sink) {
        var first = misses.getFirst();
        var last = misses.getLast();
        try (var records =
                backend.scan(Bucket.KEY, RevisionKeys.put(first.main, first.sub), RevisionKeys.start(last.main + 1))) {
            boolean onRecord = records.next();
            for (var miss : misses) {
                var key = RevisionKeys.put(miss.main, miss.sub);
                int steps = 0;
                while (onRecord && Arrays.compareUnsigned(records.key(), key) < 0) {
                    if (++steps > STEPS_BEFORE_SEEK
                            || miss.main - RevisionKeys.main(records.key()) > STEPS_BEFORE_SEEK) {
                        records.seek(key);
                    }
                    onRecord = records.next();
                }
                if (!onRecord || !Arrays.equals(records.key(), key)) return false;
                sink.accept(records.value(), miss.position);
            }
        }
        return true;
    }
}
