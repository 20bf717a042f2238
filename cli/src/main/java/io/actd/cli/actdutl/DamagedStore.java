package io.actd.cli.actdutl;

import static io.actd.extensions.api.restore.DataDirBuilder.ENVIRONMENT;

import com.google.common.io.Closer;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.DiskFullException;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.engine.LevelDbBackend;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.statemachine.ConsistentIndex;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Opens the two databases of a store in a scratch directory, because the storage engines write to what they open. */
final class DamagedStore implements Closeable {
    private static final int BATCH_RECORDS = 4096;
    private static final String MANIFEST = "MANIFEST-\\d+";
    private static final String LOG = "\\d+\\.log";
    private static final String TABLE = "\\d+\\.sst";

    /**
     * What is left of the revisions database and the blob files.
     *
     * @param intact whether the engine has read the whole database. Otherwise {@code records} may lack some, and have
     *     some that a compaction has deleted
     * @param cuts the keys of records after which the rest of their revision may be missing
     */
    record Revisions(Backend records, boolean intact, List<byte[]> cuts) {}

    final Path directory;
    private final Path scratch;
    private final Closer opened = Closer.create();

    /** @param scratch is created when it is needed, and deleted by {@link #close} */
    DamagedStore(Path directory, Path scratch) {
        this.directory = directory;
        this.scratch = scratch;
    }

    /** Does not depend on any single file. */
    StorageEngine engine() throws IOException {
        return DamagedFiles.list(directory, "IDENTITY|OPTIONS-\\d+").isEmpty()
                ? StorageEngine.LEVELDB
                : StorageEngine.ROCKSDB;
    }

    /**
     * Returns the main database as of the last flush before any damage in its log, or null if it cannot be read
     * completely.
     */
    @Nullable
    Backend openMain() throws IOException {
        var main = openCopy(directory, true);
        return main != null && ConsistentIndex.read(main).index() > 0 ? main : null;
    }

    /** @param newestKey a record that an intact database has; null if none is known */
    Revisions openRevisions(byte @Nullable [] newestKey) throws IOException {
        var source = directory.resolve(SplitBackend.REVISIONS);
        var copy = openCopy(source, false);
        if (copy != null && (newestKey == null || copy.get(Bucket.KEY, newestKey) != null)) {
            return new Revisions(withBlobs(copy), true, List.of());
        }

        var collector = new Collector(newDatabase("collected"));
        var tables = DamagedFiles.list(source, TABLE);
        try (var progress = new ProgressBar("reading the damaged database", 0)) {
            for (var table : tables) {
                if (engine() == StorageEngine.LEVELDB) {
                    EngineFiles.readLevelDbTable(DamagedFiles.read(table), collector);
                } else {
                    EngineFiles.readRocksDbTable(table, collector);
                }
                collector.endFile();
                progress.add(Files.size(table));
            }
        }
        for (var log : DamagedFiles.list(source, LOG)) {
            EngineFiles.readLog(DamagedFiles.read(log), collector);
            collector.endFile();
        }
        return new Revisions(withBlobs(collector.writer.flush()), false, collector.cuts);
    }

    private Backend withBlobs(Backend pointers) {
        return closeLater(new BlobBackend(pointers, ENVIRONMENT, directory, BlobBackend.Sizes.DEFAULT));
    }

    /** Returns null if the database is damaged. */
    private @Nullable Backend openCopy(Path source, boolean cutLogs) throws IOException {
        var manifests = DamagedFiles.list(source, MANIFEST);
        if (manifests.isEmpty()) return null;
        var copy = scratch.resolve(source.getFileName());
        ENVIRONMENT.disk().createDirectories(copy);
        try (var progress = new ProgressBar("copying " + source, 0)) {
            for (var file : DamagedFiles.list(source, String.join("|", MANIFEST, LOG, TABLE, "CURRENT", "LIVE-LOGS"))) {
                var bytes = DamagedFiles.read(file);
                boolean cut = cutLogs && file.getFileName().toString().matches(LOG);
                Files.write(
                        copy.resolve(file.getFileName()),
                        cut ? Arrays.copyOf(bytes, EngineFiles.readLog(bytes, (key, value) -> {})) : bytes);
                progress.add(bytes.length);
            }
        }
        if (manifests.size() == 1) {
            Files.writeString(copy.resolve("CURRENT"), manifests.getFirst().getFileName() + "\n");
        }
        if (!Files.exists(copy.resolve("CURRENT"))) return null;
        if (engine() == StorageEngine.ROCKSDB) Files.writeString(copy.resolve("IDENTITY"), "copy");
        try (var progress = new ProgressBar("checking " + source, 0)) {
            var database = open(copy);
            for (var bucket : Bucket.values()) {
                try (var records = database.scan(bucket, new byte[0], null)) {
                    while (records.next()) progress.add(records.value().length);
                }
            }
            return database;
        } catch (UncheckedIOException e) {
            // The engines report damage in many ways, such as a missing file or an invalid argument.
            if (e instanceof DiskFullException) throw e;
            return null;
        }
    }

    /** Creates an empty scratch database, which sorts more records than fit into memory. */
    Writer newDatabase(String name) throws IOException {
        ENVIRONMENT.disk().createDirectories(scratch.resolve(name));
        return new Writer(open(scratch.resolve(name)));
    }

    private Backend open(Path database) {
        return closeLater(LevelDbBackend.open(database, ENVIRONMENT.clock(), ENVIRONMENT.disk(), Optional.empty()));
    }

    private Backend closeLater(Backend backend) {
        opened.<Closeable>register(backend::close);
        return backend;
    }

    @Override
    public void close() throws IOException {
        opened.close();
        ENVIRONMENT.disk().delete(scratch);
    }

    /** Fills a scratch database in batches. */
    static final class Writer {
        private final Backend database;
        private WriteBatch batch = new WriteBatch();

        private Writer(Backend database) {
            this.database = database;
        }

        void put(Bucket bucket, byte[] key, byte[] value) {
            batch.put(bucket, key, value);
            if (batch.mutations().size() >= BATCH_RECORDS) flush();
        }

        Backend flush() {
            database.write(batch, false);
            batch = new WriteBatch();
            return database;
        }
    }

    /**
     * Merges files without their manifest. That is possible because a revision never changes. Only its pointer and the
     * number of the last compaction do. Both begin with a zero byte and only grow.
     */
    private static final class Collector implements EngineFiles.Visitor {
        final Writer writer;
        final List<byte[]> cuts = new ArrayList<>();
        private byte[] previousKey = {};
        private byte @Nullable [] lastRevision;

        Collector(Writer writer) {
            this.writer = writer;
        }

        @Override
        public void onRecord(byte[] prefixedKey, byte[] value) {
            var bucket = Objects.requireNonNull(Bucket.ofNumber(prefixedKey[0]));
            var key = Arrays.copyOfRange(prefixedKey, 1, prefixedKey.length);
            if (Arrays.equals(key, previousKey)) writer.flush(); // a table has the newer version first
            previousKey = key;
            if (bucket == Bucket.KEY) lastRevision = key;
            boolean outdated = value.length > 0
                    && value[0] == 0
                    && Arrays.compareUnsigned(value, writer.database.get(bucket, key)) < 0;
            if (!outdated) writer.put(bucket, key, value);
        }

        @Override
        public void onDamage() {
            if (lastRevision != null) cuts.add(lastRevision);
        }

        /** A large revision may continue in a file that is missing. */
        void endFile() {
            if (lastRevision != null && RevisionKeys.sub(lastRevision) > 0) onDamage();
            lastRevision = null;
            writer.flush();
        }
    }
}
