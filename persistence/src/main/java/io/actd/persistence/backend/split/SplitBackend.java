package io.actd.persistence.backend.split;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Backend.BlobUsage;
import io.actd.persistence.backend.Backend.CheckpointTarget;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CompressedValue;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.RecordBlock;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.StoreDamage;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.engine.LevelDbBackend;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Backend} on two databases: one for the revisions (bucket {@code key}), and the main database for all other
 * buckets (ADR 13). New revisions sort after all older ones, so the tables of their database do not overlap and the
 * storage engine need not merge them.
 *
 * <p>A write stores its revisions first. It then stores the other records in the main database, together with the
 * <i>watermark</i>: the key of the newest revision. That second write is the commit point.
 *
 * <p>This class guarantees:
 *
 * <ol>
 *   <li>Appends are atomic. After a crash, revisions above the watermark are invisible, so the new revisions and the
 *       other records of a batch are both present or both absent.
 *   <li>The watermark never decreases. A synced write makes its revisions durable before the watermark that covers
 *       them.
 *   <li>A {@link #view} has exactly the revisions up to the watermark of its main database. {@link #get} and
 *       {@link #scan} also see {@link #stage staged} revisions.
 *   <li>Revisions that a crash left above the watermark are deleted before the first write, so a later watermark cannot
 *       expose them.
 *   <li>Opening fails with a corruption error if the revision at the watermark is missing, unless a write deleted it.
 *       It also fails if a compaction that the main database does not know has deleted revisions. A crash causes
 *       neither, but a copy that is taken during writes can.
 * </ol>
 *
 * <p>Callers must ensure the following, which this class does not check:
 *
 * <ol>
 *   <li>New revisions have keys above the watermark. An update or deletion of an existing revision takes effect without
 *       a commit point, so it needs a batch without records of other buckets.
 *   <li>No write of a new revision comes between {@link #stage} and the write that is meant to commit the staged ones.
 *       Any greater key commits them all.
 *   <li>After a crash, only a store whose last write was synced is used. Unsynced writes may reach the two databases in
 *       any order.
 * </ol>
 */
public final class SplitBackend implements Backend {
    /** The directory of the revisions database, inside that of the main database. */
    public static final String REVISIONS = "revisions";
    /** The directory for the checkpoint of the key index, also inside that of the main database. */
    public static final String CHECKPOINT = "checkpoint";

    private static final byte[] FIRST = {};

    /**
     * The key of the last accepted compaction in bucket {@code meta}. The revisions database gets a copy of that record
     * with its deletions, in bucket {@code cluster}: that sorts before the revisions, so new tables do not overlap it.
     */
    public static final byte[] COMPACTION = RecordCodec.utf8("scheduledCompactRev");

    /**
     * The key of the {@link #verifiedCompaction} in bucket {@code cluster} of the revisions database. It follows the
     * deletions in the same log, so it cannot survive them if the end of that log is damaged.
     */
    private static final byte[] VERIFIED_COMPACTION = RecordCodec.utf8("verifiedCompactRev");

    /** The key of the cluster version in bucket {@code cluster}. */
    public static final byte[] CLUSTER_VERSION = RecordCodec.utf8("clusterVersion");

    /**
     * This key in bucket {@code key} of the main database says that values may be compressed. It is written together
     * with the first cluster version that allows that. Releases without compression refuse a store that has any such
     * key below the watermark's. Their offline defragmentation would otherwise delete the compressed values as garbage.
     */
    private static final byte[] COMPRESSED = {(byte) 0xfe};

    private static final int DELETIONS_PER_WRITE = 10_000;

    /**
     * The last record in bucket {@code key} of the main database.
     *
     * @param newest the key of the newest committed revision
     * @param stored false if that record does not exist, for example after a compaction deleted it
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Watermark(byte[] newest, boolean stored) {
        private static final byte[] KEY = {(byte) 0xff};

        /** Reads the watermark of a main database. Its key is empty if no revision was ever committed. */
        public static Watermark read(Backend main) {
            var record = main.get(Bucket.KEY, KEY);
            if (record == null) return new Watermark(FIRST, false);
            return new Watermark(Arrays.copyOfRange(record, 1, record.length), record[0] != 0);
        }

        WriteBatch addTo(WriteBatch batch) {
            var value = ByteBuffer.allocate(1 + newest.length)
                    .put((byte) (stored ? 1 : 0))
                    .put(newest);
            batch.put(Bucket.KEY, KEY, value.array());
            return batch;
        }

        /** Returns the watermark after these changes of revisions. */
        Watermark after(WriteBatch revisions) {
            var key = newest;
            boolean exists = stored;
            for (var record : revisions.mutations()) {
                if (Arrays.compareUnsigned(record.key(), key) < 0) continue;
                key = record.key();
                exists = record.value() != null;
            }
            return new Watermark(key, exists);
        }

        boolean covers(byte[] key) {
            return Arrays.compareUnsigned(key, newest) <= 0;
        }

        /** Returns the smallest key above the watermark. */
        byte[] end() {
            return RecordCodec.successor(newest);
        }

        byte[] limit(byte @Nullable [] to) {
            return to != null && covers(to) ? to : end();
        }
    }

    private final Path directory;
    private final long checkpointBytes;
    private final Backend main;
    private final BlobBackend revisions;
    private final Failpoints failpoints;
    private final AtomicLong writesStarted = new AtomicLong();
    private volatile Watermark watermark;
    /**
     * The newest revision visible to {@link #get} and {@link #scan}: the watermark, or a {@link #stage staged} record
     * above it.
     */
    private volatile Watermark readable;

    // Guarded by this.
    private boolean mayHaveOrphans = true;
    private boolean unsynced;

    private SplitBackend(
            Path directory, Backend main, BlobBackend revisions, Failpoints failpoints, long checkpointBytes) {
        this.directory = directory;
        this.checkpointBytes = checkpointBytes;
        this.main = main;
        this.revisions = revisions;
        this.failpoints = failpoints;
        this.watermark = Watermark.read(main);
        this.readable = watermark;
    }

    /**
     * Opens or creates a store on LevelDB or RocksDB.
     *
     * @param requested if empty, the engine that created the store, or the platform's default for a new store
     * @param bulkLoad true for a tool that fills a new store and does not share the disk
     */
    static Backend open(Path directory, Environment environment, Optional<StorageEngine> requested, boolean bulkLoad) {
        // Without that file, the storage engine would create a new database and delete the remaining tables.
        if (StorageEngine.of(directory).isEmpty()
                && StorageEngine.of(directory.resolve(REVISIONS)).isPresent()) {
            throw new CorruptStoreException(directory, "its file CURRENT is missing");
        }
        var main = LevelDbBackend.open(directory, environment.clock(), environment.disk(), requested);
        Function<Path, Backend> opener = path -> {
            if (main.get(Bucket.KEY, Watermark.KEY) != null
                    && StorageEngine.of(path).isEmpty()) {
                throw new CorruptStoreException(path, "its file CURRENT is missing");
            }
            return bulkLoad ? main.openSibling(path).forBulkLoad() : main.openSibling(path);
        };
        return combine(directory, main, opener, environment, BlobBackend.Sizes.DEFAULT);
    }

    /**
     * Opens or creates a store on any kind of database.
     *
     * @param databases opens or creates the database in a directory
     * @throws UncheckedIOException if a database cannot be opened or has lost records
     */
    public static Backend open(
            Path directory, Function<Path, Backend> databases, Environment environment, BlobBackend.Sizes sizes) {
        return combine(directory, databases.apply(directory), databases, environment, sizes);
    }

    private static Backend combine(
            Path directory,
            Backend main,
            Function<Path, Backend> opener,
            Environment environment,
            BlobBackend.Sizes sizes) {
        Backend revisions = null;
        try {

            try (var own = main.scan(Bucket.KEY, FIRST, COMPRESSED)) {
                if (own.next()) {
                    var reason = "the store in " + directory + " has its revisions in the main database,"
                            + " so no release of actd has written it";
                    throw new UncheckedIOException(reason, new IOException(reason));
                }
            }
            revisions = opener.apply(directory.resolve(REVISIONS));
            var blobs = new BlobBackend(revisions, environment, directory, sizes);
            var database = revisions;
            revisions = blobs;
            if (main.get(Bucket.KEY, COMPRESSED) != null) blobs.enableCompression();
            var store = new SplitBackend(directory, main, blobs, environment.failpoints(), sizes.checkpointBytes());
            if (store.watermark.stored && database.get(Bucket.KEY, store.watermark.newest) == null) {
                throw new CorruptStoreException(directory.resolve(REVISIONS), "its newest revisions are missing");
            }
            if (Arrays.compareUnsigned(blobs.get(Bucket.CLUSTER, COMPACTION), main.get(Bucket.META, COMPACTION)) > 0) {
                throw new CorruptStoreException(
                        directory, "its revisions are from after a compaction, and its other records from before");
            }
            return store;
        } catch (Throwable e) {
            try (main;
                    var opened = revisions) {
                throw e;
            }
        }
    }

    @Override
    public byte @Nullable [] get(Bucket bucket, byte[] key) {
        if (bucket != Bucket.KEY) return main.get(bucket, key);
        return readable.covers(key) ? revisions.get(bucket, key) : null;
    }

    @Override
    public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
        return bucket == Bucket.KEY ? revisions.scan(bucket, from, readable.limit(to)) : main.scan(bucket, from, to);
    }

    @Override
    public void readAround(byte[] key) {
        revisions.readAround(key);
    }

    @Override
    public boolean tryRead(byte[] key, ByteBuffer target) {
        return readable.covers(key) && revisions.tryRead(key, target);
    }

    @Override
    public void prepare(WriteBatch batch, byte[] key, ByteBuffer value) {
        revisions.prepare(batch, key, value);
    }

    @Override
    public void prepare(WriteBatch batch, byte[] key, CompressedValue value) {
        revisions.prepare(batch, key, value);
    }

    @Override
    public View view() {
        while (true) {
            long started = writesStarted.get();
            var before = Watermark.read(main);
            var mainPart = main.view();
            View view;
            boolean sameWatermark;
            try {
                sameWatermark = before.covers(Watermark.read(main).newest);
                view = new SplitView(mainPart, revisions.view(), before);
            } catch (Throwable e) {
                mainPart.close();
                throw e;
            }
            // A later write may have deleted revisions for a compaction that the view of the main database does not
            // include.
            if (sameWatermark && started == writesStarted.get()) return view;
            view.close();
        }
    }

    @Override
    public synchronized void write(WriteBatch batch, boolean sync) {
        writesStarted.incrementAndGet();
        if (mayHaveOrphans) deleteOrphans();
        var revisionsPart = new WriteBatch();
        var mainPart = new WriteBatch();
        for (var record : batch.mutations()) {
            (record.bucket() == Bucket.KEY ? revisionsPart : mainPart)
                    .mutations()
                    .add(record);
        }
        var next = watermark.after(revisionsPart);
        if (next.stored != watermark.stored || !watermark.covers(next.newest)) next.addTo(mainPart);
        // Otherwise a crash between the two writes would look like corruption.
        if (deletesNewest(revisionsPart)) {
            main.write(new Watermark(watermark.newest, false).addTo(new WriteBatch()), true);
        }

        if (revisionsPart.mutations().stream().anyMatch(record -> record.value() == null)) addCompaction(revisionsPart);

        boolean enablesCompression = mainPart.mutations().stream().anyMatch(SplitBackend::allowsCompression);
        if (enablesCompression) mainPart.put(Bucket.KEY, COMPRESSED, new byte[0]);

        writeInOrder(revisionsPart, mainPart, sync);
        if (enablesCompression) revisions.enableCompression();
        watermark = next;
        if (!readable.covers(next.newest)) readable = next;
    }

    private static boolean allowsCompression(WriteBatch.Mutation record) {
        var value = record.value();
        if (value == null || record.bucket() != Bucket.CLUSTER || !Arrays.equals(record.key(), CLUSTER_VERSION)) {
            return false;
        }
        try {
            return ServerVersion.parse(RecordCodec.text(value)).has(Feature.COMPRESSED_VALUES);
        } catch (IllegalArgumentException e) {
            return false; // the load of a received store reports its malformed records
        }
    }

    /** Writes the revisions first, because the main database commits them. A sync covers the earlier writes too. */
    private void writeInOrder(WriteBatch revisionsPart, WriteBatch mainPart, boolean sync) {
        boolean syncsEarlier = sync && unsynced;
        if (!revisionsPart.isEmpty() || syncsEarlier) revisions.write(revisionsPart, sync);
        failpoints.hit("backend-after-revisions");
        if (!mainPart.isEmpty() || syncsEarlier) main.write(mainPart, sync);
        unsynced = !sync;
    }

    @Override
    public synchronized boolean stage(WriteBatch records) {
        if (mayHaveOrphans) deleteOrphans();
        revisions.write(records, true);
        readable = new Watermark(records.mutations().getLast().key(), true);
        return true;
    }

    private void addCompaction(WriteBatch deletions) {
        var compaction = main.get(Bucket.META, COMPACTION);
        if (compaction != null && !Arrays.equals(compaction, revisions.get(Bucket.CLUSTER, COMPACTION))) {
            deletions.put(Bucket.CLUSTER, COMPACTION, compaction);
        }
    }

    private boolean deletesNewest(WriteBatch batch) {
        return batch.mutations().stream()
                .anyMatch(record -> record.value() == null && Arrays.equals(record.key(), watermark.newest));
    }

    /**
     * Deletes the revisions of a write that a crash interrupted. Replay may not rewrite them, for example after
     * --force-new-cluster.
     */
    private void deleteOrphans() {
        try (var records = revisions.scan(Bucket.KEY, watermark.end(), null)) {
            while (records.next()) {
                var deletions = new WriteBatch();
                do {
                    deletions.delete(Bucket.KEY, records.key());
                } while (deletions.mutations().size() < DELETIONS_PER_WRITE && records.next());
                revisions.write(deletions, true);
            }
        }
        mayHaveOrphans = false;
    }

    @Override
    public long sizeBytes() {
        return main.sizeBytes() + revisions.sizeBytes();
    }

    @Override
    public void reclaim(Bucket bucket, byte[] from, byte[] to) {
        (bucket == Bucket.KEY ? revisions : main).reclaim(bucket, from, to);
    }

    @Override
    public BlobUsage collectBlobs(boolean thorough, Runnable afterStep) {
        return revisions.collectBlobs(thorough, afterStep);
    }

    @Override
    public @Nullable RecordBlock describe(byte[] from, byte[] to) {
        return revisions.describe(from, readable.limit(to));
    }

    @Override
    public boolean loadPointers() {
        return revisions.loadPointers();
    }

    @Override
    public long heapBytes() {
        return revisions.heapBytes();
    }

    @Override
    public StoreDamage damage() {
        return revisions.damage();
    }

    @Override
    public byte @Nullable [] getIfIntact(byte[] key) {
        return revisions.getIfIntact(key);
    }

    @Override
    public int repair(WriteBatch copies) {
        return revisions.repair(copies);
    }

    @Override
    public CheckpointTarget checkpointTarget() {
        return new CheckpointTarget(directory.resolve(CHECKPOINT), checkpointBytes, watermark.newest);
    }

    @Override
    public byte @Nullable [] verifiedCompaction() {
        return revisions.get(Bucket.CLUSTER, VERIFIED_COMPACTION);
    }

    @Override
    public void setVerifiedCompaction(byte[] revision) {
        var note = new WriteBatch();
        note.put(Bucket.CLUSTER, VERIFIED_COMPACTION, revision);
        revisions.write(note, true);
    }

    @Override
    public void close() {
        try (revisions) {
            main.close();
        }
    }

    private record SplitView(View main, View revisions, Watermark watermark) implements View {
        @Override
        public Cursor scan(Bucket bucket, byte[] from, byte @Nullable [] to) {
            return bucket == Bucket.KEY
                    ? revisions.scan(bucket, from, watermark.limit(to))
                    : main.scan(bucket, from, to);
        }

        @Override
        public void close() {
            try (revisions) {
                main.close();
            }
        }
    }
}
