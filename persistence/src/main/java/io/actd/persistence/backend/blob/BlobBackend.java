package io.actd.persistence.backend.blob;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Backend.BlobUsage;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.BlobPointer;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.Checksum;
import io.actd.persistence.backend.CompressedValue;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.RecordBlock;
import io.actd.persistence.backend.StoreDamage;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.ProgressReporter.Unit;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the large values of bucket {@code key} in append-only files, and only pointers to them in a database, as
 * WiscKey (Lu et al., 2016) and RocksDB's BlobDB do (ADR 19). A value is durable before its pointer is written, and a
 * file is deleted after its last pointer is durably gone. A crash can therefore leave only unused bytes, which the next
 * {@link #collectBlobs} frees.
 *
 * <p>A read that meets a damaged value adds it to the {@link StoreDamage}, and continues once it is repaired (ADR 25).
 */
public final class BlobBackend implements Backend {
    /**
     * The sizes that decide the layout. A store can be opened with any.
     *
     * @param minValueBytes smaller values stay in the database
     * @param fileBytes a file ends with the value that reaches this size before compression
     * @param checkpointBytes see {@link CheckpointTarget#intervalBytes}
     */
    public record Sizes(int minValueBytes, int fileBytes, int checkpointBytes) {
        public static final Sizes DEFAULT = new Sizes(256, 32 << 20, 16 << 20);
    }

    /** The directory of the blob files, inside that of the store. */
    public static final String BLOBS = "blobs";

    private static final int LOAD_STEP_BYTES = 128 << 10;

    /**
     * How many records after a damaged one are verified with it, so that a damaged block or file is fetched in few
     * requests.
     */
    private static final int MAX_NEIGHBORS = 255;

    private final Backend database;
    private final PointerTable pointers = new PointerTable();
    private final BlobFiles files;
    private final Sizes sizes;
    private final Environment environment;
    private final StoreDamage damage;

    // Guarded by this.
    private final BlobFiles.Writer writer;
    /** A batch that failed may reappear after a restart, so nothing may be written or deleted after it. */
    private @Nullable RuntimeException failure;

    /** Opens the blob files in the directory of a store, and takes ownership of the database. Blocking I/O. */
    public BlobBackend(Backend database, Environment environment, Path store, Sizes sizes) {
        this.database = database;
        this.files = new BlobFiles(environment.disk(), store.resolve(BLOBS));
        this.sizes = sizes;
        this.environment = environment;
        this.damage = database.damage();
        this.writer = files.new Writer(sizes.fileBytes);
    }

    /** Compresses the values that are written from now on, if they shrink. Compressed values can always be read. */
    public void enableCompression() {
        files.enableCompression();
    }

    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        try (var reader = files.newReader()) {
            var pointer = bucket == Bucket.KEY ? pointers.find(key) : null;
            if (pointer != null && !pointer.isInline()) return read(key, pointer, reader);
            var stored = database.get(bucket, key);
            return stored == null ? null : resolve(key, stored, reader);
        }
    }

    @Override
    public boolean tryRead(byte[] key, ByteBuffer target) {
        var pointer = pointers.find(key);
        return pointer != null && files.tryRead(pointer, target);
    }

    private byte[] resolve(byte[] key, byte[] stored, BlobFiles.Reader reader) {
        var pointer = BlobPointer.decode(stored);
        return pointer == null ? stored : read(key, pointer, reader);
    }

    byte[] read(byte[] key, BlobPointer pointer, BlobFiles.Reader reader) {
        try {
            return reader.read(pointer);
        } catch (DamagedRecordException e) {
            if (damage.find(key) == null) report(key, String.valueOf(e.getMessage()));
            var remaining = damage.awaitRepair(key, environment.clock());
            var repaired = remaining == null ? getIfIntact(key) : null;
            if (repaired != null) return repaired;
            if (remaining != null && remaining.isLost()) e.markLost();
            throw e;
        }
    }

    /**
     * Reports the damaged values from this record up to the next intact one. A view may have had a pointer from before
     * a repair.
     */
    private void report(byte[] key, String reason) {
        var found = new ArrayList<Map.Entry<byte[], BlobPointer>>();
        try (var reader = files.newReader();
                var records = database.scan(Bucket.KEY, key, null)) {
            for (int seen = 0; seen <= MAX_NEIGHBORS && records.next(); seen++) {
                var pointer = BlobPointer.decode(records.value());
                if (pointer == null) continue;
                if (damage.find(records.key()) != null || reader.readIfIntact(pointer) != null) break;
                found.add(Map.entry(records.key(), pointer));
            }
        }
        if (!found.isEmpty()) damage.add(found, reason, environment.clock().nanoTime());
    }

    @Override
    public StoreDamage damage() {
        return damage;
    }

    @Override
    public byte @Nullable [] getIfIntact(byte[] key) {
        try (var reader = files.newReader()) {
            var stored = database.get(Bucket.KEY, key);
            var pointer = stored == null ? null : BlobPointer.decode(stored);
            var value = pointer == null ? stored : reader.readIfIntact(pointer);
            if (stored == null || value != null) damage.remove(key);
            return value;
        }
    }

    @Override
    public synchronized int repair(WriteBatch copies) {
        var verified = new WriteBatch();
        var damagedFiles = new HashSet<Long>();
        for (var copy : copies.mutations()) {
            var value = Objects.requireNonNull(copy.value());
            var stored = damage.find(copy.key()) == null ? null : database.get(Bucket.KEY, copy.key());
            var pointer = stored == null ? null : BlobPointer.decode(stored);
            if (pointer == null || Checksum.digest(value) != Checksum.digest(pointer.length(), pointer.crc())) continue;
            verified.mutations().add(copy);
            damagedFiles.add(pointer.file());
        }
        if (verified.isEmpty()) return 0;
        exclusively(() -> writer.leave(damagedFiles));
        write(verified, true);
        return verified.mutations().size();
    }

    @Override
    public void readAround(byte[] key) {
        var pointer = pointers.find(key);
        if (pointer != null) files.readAround(pointer);
    }

    @Override
    public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        return owning(files.newReader(), reader -> new BlobCursor(database.scan(bucket, from, to), reader));
    }

    @Override
    public View view() {
        return owning(files.newReader(), reader -> new BlobView(this, database.view(), reader));
    }

    private static <T> T owning(BlobFiles.Reader reader, Function<BlobFiles.Reader, T> open) {
        try {
            return open.apply(reader);
        } catch (RuntimeException e) {
            try (reader) {
                throw e;
            }
        }
    }

    @Override
    public void write(WriteBatch batch, boolean sync) {
        exclusively(() -> {
            var stored = new WriteBatch();
            for (var record : batch.mutations()) {
                var value = record.value();
                if (value == null
                        || record.prepared()
                        || (value.length < sizes.minValueBytes && !BlobPointer.matches(value))) {
                    stored.mutations().add(record);
                } else {
                    stored.put(record.bucket(), record.key(), writer.append(ByteBuffer.wrap(value)));
                }
            }
            writer.flush(sync);
            store(stored, sync);
        });
    }

    @Override
    public void prepare(WriteBatch batch, byte[] key, ByteBuffer value) {
        if (value.remaining() < sizes.minValueBytes) {
            Backend.super.prepare(batch, key, value);
        } else {
            exclusively(
                    () -> batch.mutations().add(new WriteBatch.Mutation(Bucket.KEY, key, writer.append(value), true)));
        }
    }

    @Override
    public void prepare(WriteBatch batch, byte[] key, CompressedValue value) {
        exclusively(() -> batch.mutations().add(new WriteBatch.Mutation(Bucket.KEY, key, writer.append(value), true)));
    }

    void store(WriteBatch stored, boolean sync) {
        database.write(stored, sync);
        pointers.update(stored);
        if (damage.recordCount() > 0) stored.mutations().forEach(record -> damage.remove(record.key()));
    }

    @Override
    public boolean loadPointers() {
        if (pointers.isComplete()) return false;
        synchronized (this) {
            pointers.load(database, LOAD_STEP_BYTES);
        }
        return !pointers.isComplete();
    }

    @Override
    public @Nullable RecordBlock describe(byte[] from, byte[] to) {
        while (true) {
            if (files.isClosed()) throw new BackendClosedException();
            boolean complete = pointers.covers(to);
            var block = pointers.firstBlock(from);
            if (block != null || complete) return block == null ? null : block.slice(from, to);
            loadPointers();
        }
    }

    @Override
    public long heapBytes() {
        return pointers.heapBytes();
    }

    synchronized void exclusively(Runnable write) {
        if (failure != null) throw failure;
        try {
            write.run();
        } catch (RuntimeException e) {
            failure = e;
            throw e;
        }
    }

    @Override
    public long sizeBytes() {
        return database.sizeBytes() + files.sizeBytes();
    }

    @Override
    public void reclaim(Bucket bucket, byte[] from, byte[] to) {
        database.reclaim(bucket, from, to);
    }

    @Override
    public BlobUsage collectBlobs(boolean thorough, Runnable afterStep) {
        while (loadPointers()) afterStep.run();
        var collector = new BlobCollector(this, files, pointers, sizes.fileBytes);
        exclusively(() -> writer.leave(collector.choose(thorough)));
        return collector.run(
                afterStep, environment.startProgress("defragmenting blob files", Unit.BYTES, collector.bytesToCopy()));
    }

    @Override
    public void close() {
        damage.setListener(null);
        try (files) {
            database.close();
        }
    }

    private record BlobView(BlobBackend backend, View pointers, BlobFiles.Reader reader) implements View {

        @Override
        public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
            return owning(reader.copy(), own -> backend.new BlobCursor(pointers.scan(bucket, from, to), own));
        }

        @Override
        public void close() {
            try (pointers) {
                reader.close();
            }
        }
    }

    /** Reads a value only if it is asked for. */
    private final class BlobCursor implements Cursor {
        private final Cursor pointers;
        private final BlobFiles.Reader reader;
        private byte @Nullable [] value;

        BlobCursor(Cursor pointers, BlobFiles.Reader reader) {
            this.pointers = pointers;
            this.reader = reader;
        }

        @Override
        public boolean next() {
            value = null;
            return pointers.next();
        }

        @Override
        public void seek(byte[] key) {
            pointers.seek(key);
        }

        @Override
        public byte[] key() {
            return pointers.key();
        }

        @Override
        public byte[] value() {
            if (value == null) value = resolve(pointers.key(), pointers.value(), reader);
            return value;
        }

        @Override
        public ByteBuffer valueBuffer() {
            var pointer = BlobPointer.decode(pointers.value());
            var buffered = pointer == null ? null : reader.readAhead(pointer);
            return buffered != null ? buffered : ByteBuffer.wrap(value());
        }

        @Override
        public @Nullable CompressedValue compressedValue() {
            var pointer = BlobPointer.decode(pointers.value());
            var stored = pointer != null && pointer.isCompressed() ? reader.readStored(pointer) : null;
            return stored == null ? null : stored.compressed();
        }

        @Override
        public long digest() {
            var pointer = BlobPointer.decode(pointers.value());
            return pointer == null ? Checksum.digest(value()) : Checksum.digest(pointer.length(), pointer.crc());
        }

        @Override
        public void close() {
            try (pointers) {
                reader.close();
            }
        }
    }
}
