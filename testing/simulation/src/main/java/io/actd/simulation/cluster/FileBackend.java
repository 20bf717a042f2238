package io.actd.simulation.cluster;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.testkit.MemoryBackend;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A backend on a simulated disk. It keeps its records in memory and appends batches to one file, so a power loss loses
 * only unsynced batches. On open it rewrites and syncs the file, as LevelDB does, because the previous process may not
 * have synced it. An incomplete last batch is dropped; any corruption is an error.
 */
final class FileBackend implements Backend {
    static final String NAME = "records";
    private static final long MIN_REWRITE_BYTES = 64 << 10;
    private static final int DELETED = -1;
    private static final List<Bucket> BUCKETS = List.of(Bucket.values());

    private final Disk disk;
    private final Path directory;
    private final MemoryBackend records = new MemoryBackend();
    private BlockFile file;
    /** As in LevelDB, the error of a compaction is also the error of all later writes. */
    private @Nullable IOException reclaimError;

    private FileBackend(Disk disk, Path directory, BlockFile file) {
        this.disk = disk;
        this.directory = directory;
        this.file = file;
    }

    static FileBackend open(Path directory, Disk disk) {
        var path = directory.resolve(NAME);
        try {
            disk.createDirectories(directory);
            boolean isNew = !disk.exists(path);
            var backend = new FileBackend(disk, directory, new BlockFile(disk.open(path)));
            disk.syncDirectory(directory);
            if (!isNew) backend.load();
            return backend;
        } catch (CorruptStoreException e) {
            throw new CorruptStoreException("cannot open " + path + ": " + e.getMessage());
        } catch (IOException e) {
            throw new UncheckedIOException("cannot open " + path + ": " + e.getMessage(), e);
        }
    }

    /** Returns the records of a database, without writing to the disk. */
    static Backend read(Path directory, Disk disk) {
        try (var file = disk.openReadOnly(directory.resolve(NAME))) {
            var backend = new FileBackend(disk, directory, new BlockFile(file));
            backend.replay();
            return backend.records;
        } catch (IOException e) {
            throw new CorruptStoreException("cannot read " + directory + ": " + e.getMessage());
        }
    }

    private void load() throws IOException {
        replay();
        rewrite();
    }

    private void replay() throws IOException {
        for (var batch = file.next(); batch != null; batch = file.next()) {
            records.write(decode(ByteBuffer.wrap(batch)), true);
        }
    }

    @Override
    public void write(WriteBatch batch, boolean sync) {
        try {
            if (reclaimError != null) throw reclaimError;
            file.append(encode(batch));
            if (sync) file.sync();
            records.write(batch, sync);
            if (sync && file.endBytes() > 4 * records.sizeBytes() + MIN_REWRITE_BYTES) rewrite();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot write " + directory + ": " + e.getMessage(), e);
        }
    }

    /** Rewrites the file with only the live records. */
    private void rewrite() throws IOException {
        var all = new WriteBatch();
        for (var bucket : Bucket.values()) {
            try (var cursor = records.scan(bucket, new byte[0], null)) {
                while (cursor.next()) all.put(bucket, cursor.key(), cursor.value());
            }
        }
        var temporary = directory.resolve(NAME + ".tmp");
        disk.delete(temporary);
        file.close();
        var replacement = new BlockFile(disk.open(temporary));
        replacement.append(encode(all));
        replacement.sync();
        disk.rename(temporary, directory.resolve(NAME));
        disk.syncDirectory(directory);
        file = replacement; // after a failure, writes must fail instead of going to a file that will be deleted
    }

    private static byte[] encode(WriteBatch batch) {
        int bytes = 4;
        for (var record : batch.mutations()) {
            var value = record.value();
            bytes += 9 + record.key().length + (value == null ? 0 : value.length);
        }
        var to = ByteBuffer.allocate(bytes).putInt(batch.mutations().size());
        for (var record : batch.mutations()) {
            to.put((byte) BUCKETS.indexOf(record.bucket()))
                    .putInt(record.key().length)
                    .put(record.key());
            var value = record.value();
            if (value == null) to.putInt(DELETED);
            else to.putInt(value.length).put(value);
        }
        return to.array();
    }

    private static WriteBatch decode(ByteBuffer from) {
        var batch = new WriteBatch();
        for (int records = from.getInt(); records > 0; records--) {
            var bucket = BUCKETS.get(from.get());
            var key = new byte[from.getInt()];
            from.get(key);
            int length = from.getInt();
            if (length == DELETED) {
                batch.delete(bucket, key);
            } else {
                var value = new byte[length];
                from.get(value);
                batch.put(bucket, key, value);
            }
        }
        return batch;
    }

    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        return records.get(bucket, key);
    }

    @Override
    public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        return records.scan(bucket, from, to);
    }

    @Override
    public View view() {
        return records.view();
    }

    @Override
    public long sizeBytes() {
        return file.endBytes();
    }

    @Override
    public void reclaim(Bucket bucket, byte[] from, byte[] to) {
        try {
            rewrite();
        } catch (IOException e) {
            reclaimError = e;
            throw new UncheckedIOException("cannot reclaim " + directory, e);
        }
    }

    @Override
    public void close() {
        records.close();
        try {
            file.close();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot close " + directory, e);
        }
    }
}
