package io.actd.persistence.backend.engine;

import java.io.File;
import java.util.Map;
import java.util.NoSuchElementException;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.DBException;
import org.iq80.leveldb.DBIterator;
import org.iq80.leveldb.Options;
import org.iq80.leveldb.Range;
import org.iq80.leveldb.ReadOptions;
import org.iq80.leveldb.Snapshot;
import org.iq80.leveldb.WriteBatch;
import org.iq80.leveldb.WriteOptions;
import org.jspecify.annotations.Nullable;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.CompressionType;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.WALRecoveryMode;

/** Adapts RocksDB to LevelDB's Java API. Native resources live until their wrappers are closed. */
record RocksDbAdapter(RocksDB db, org.rocksdb.Options options, LRUCache cache) implements DB {
    /** This and the next limit apply to RocksDB's info logs. */
    private static final int LOG_FILES = 2;

    private static final long LOG_BYTES = 1 << 20;

    /**
     * Opens or creates a database.
     *
     * @throws DBException if a file is corrupt, another process has the database open, or the disk fails
     */
    static DB open(File directory, Options requested) {
        RocksDB.loadLibrary();
        var cache = new LRUCache(requested.cacheSize());
        var options = new org.rocksdb.Options()
                .setCreateIfMissing(requested.createIfMissing())
                .setWriteBufferSize(requested.writeBufferSize())
                .setCompressionType(CompressionType.NO_COMPRESSION)
                .setTableFormatConfig(new BlockBasedTableConfig().setBlockCache(cache))
                // A crash can tear only the last batch; an invalid record before it is corruption.
                .setWalRecoveryMode(WALRecoveryMode.TolerateCorruptedTailRecords)
                .setMaxOpenFiles(requested.maxOpenFiles())
                .setKeepLogFileNum(LOG_FILES)
                .setMaxLogFileSize(LOG_BYTES);
        try {
            return new RocksDbAdapter(RocksDB.open(options, directory.getPath()), options, cache);
        } catch (RocksDBException e) {
            options.close();
            cache.close();
            throw wrapFailure(e);
        }
    }

    private interface Call {
        void run() throws RocksDBException;
    }

    private static void call(Call call) {
        try {
            call.run();
        } catch (RocksDBException e) {
            throw wrapFailure(e);
        }
    }

    private static DBException wrapFailure(RocksDBException e) {
        var status = e.getStatus(); // LevelDB's messages begin with the status code too
        return new DBException(status == null ? e.getMessage() : status.getCodeString() + ": " + e.getMessage(), e);
    }

    private static org.rocksdb.ReadOptions readOptions(ReadOptions requested) {
        return new org.rocksdb.ReadOptions()
                .setVerifyChecksums(requested.verifyChecksums())
                .setFillCache(requested.fillCache());
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
        return get(key, new ReadOptions());
    }

    @Override
    public byte @Nullable [] get(byte[] key, ReadOptions requested) {
        try (var read = readOptions(requested)) {
            return db.get(read, key);
        } catch (RocksDBException e) {
            throw wrapFailure(e);
        }
    }

    @Override
    public DBIterator iterator() {
        return iterator(new ReadOptions());
    }

    @Override
    public DBIterator iterator(ReadOptions requested) {
        var read = readOptions(requested);
        return new IteratorAdapter(read, db.newIterator(read));
    }

    @Override
    public void put(byte[] key, byte[] value) {
        put(key, value, new WriteOptions());
    }

    @Override
    public void delete(byte[] key) {
        delete(key, new WriteOptions());
    }

    @Override
    public void write(WriteBatch updates) {
        write(updates, new WriteOptions());
    }

    @Override
    public WriteBatch createWriteBatch() {
        return new BatchAdapter();
    }

    @Override
    public @Nullable Snapshot put(byte[] key, byte[] value, WriteOptions requested) {
        return write(createWriteBatch().put(key, value), requested);
    }

    @Override
    public @Nullable Snapshot delete(byte[] key, WriteOptions requested) {
        return write(createWriteBatch().delete(key), requested);
    }

    /** A synced write also makes all earlier writes durable. */
    @Override
    public @Nullable Snapshot write(WriteBatch updates, WriteOptions requested) {
        try (var write = new org.rocksdb.WriteOptions().setSync(requested.sync())) {
            call(() -> db.write(write, ((BatchAdapter) updates).batch));
        }
        return requested.snapshot() ? getSnapshot() : null;
    }

    @Override
    public Snapshot getSnapshot() {
        throw new UnsupportedOperationException("snapshots are not supported");
    }

    @Override
    public long[] getApproximateSizes(Range... ranges) {
        throw new UnsupportedOperationException("approximate sizes are not supported");
    }

    @Override
    public String getProperty(String name) {
        throw new UnsupportedOperationException("properties are not supported");
    }

    @Override
    public void suspendCompactions() {
        call(() -> db.pauseBackgroundWork());
    }

    @Override
    public void resumeCompactions() {
        call(() -> db.continueBackgroundWork());
    }

    @Override
    public void compactRange(byte @Nullable [] from, byte @Nullable [] to) {
        call(() -> db.compactRange(from, to));
    }

    @Override
    public void close() {
        db.close();
        options.close();
        cache.close();
    }

    private static final class BatchAdapter implements WriteBatch {
        private final org.rocksdb.WriteBatch batch = new org.rocksdb.WriteBatch();

        @Override
        public WriteBatch put(byte[] key, byte[] value) {
            call(() -> batch.put(key, value));
            return this;
        }

        @Override
        public WriteBatch delete(byte[] key) {
            call(() -> batch.delete(key));
            return this;
        }

        @Override
        public void close() {
            batch.close();
        }
    }

    /** Positioned before the record that {@link #next} returns. */
    private record IteratorAdapter(org.rocksdb.ReadOptions read, RocksIterator iterator) implements DBIterator {
        @Override
        public boolean hasNext() {
            if (iterator.isValid()) return true;
            call(() -> iterator.status()); // throws if the iterator stopped at a corrupt file instead of the end
            return false;
        }

        @Override
        public void seek(byte[] key) {
            iterator.seek(key);
        }

        @Override
        public void seekToFirst() {
            iterator.seekToFirst();
        }

        @Override
        public void seekToLast() {
            iterator.seekToLast();
        }

        @Override
        public Map.Entry<byte[], byte[]> next() {
            var record = peekNext();
            iterator.next();
            return record;
        }

        @Override
        public Map.Entry<byte[], byte[]> peekNext() {
            if (!hasNext()) throw new NoSuchElementException();
            return Map.entry(iterator.key(), iterator.value());
        }

        @Override
        public boolean hasPrev() {
            throw new UnsupportedOperationException("reverse iteration is not supported");
        }

        @Override
        public Map.Entry<byte[], byte[]> prev() {
            throw new UnsupportedOperationException("reverse iteration is not supported");
        }

        @Override
        public Map.Entry<byte[], byte[]> peekPrev() {
            throw new UnsupportedOperationException("reverse iteration is not supported");
        }

        @Override
        public void close() {
            iterator.close();
            read.close();
        }
    }
}
