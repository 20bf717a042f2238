package io.actd.persistence.backend.split;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.engine.LevelDbBackend;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.Platform;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.TestEnvironment;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

@ParameterizedClass
@EnumSource(StorageEngine.class)
final class SplitBackendTest {
    private static final String BETWEEN = "backend-after-revisions";
    private static final long ETCD_EMPTY_BYTES = 20_480;
    private static final byte[] FIRST = {};

    private final StorageEngine engine;
    private final Failpoints failpoints = new Failpoints();
    private final Environment environment =
            new Environment(Clock.system(), new SystemDisk(), new Random(1), failpoints);

    @TempDir
    Path directory;

    SplitBackendTest(StorageEngine engine) {
        assumeTrue(engine != StorageEngine.LEVELDB || Platform.isGlibcOnAmd64(), "LevelDB needs Linux on x86-64");
        this.engine = engine;
    }

    private Backend open() {
        return BackendFactory.of(Optional.of(engine)).open(directory, environment);
    }

    /** Puts a record for each number into both databases. */
    private static WriteBatch puts(int... numbers) {
        var batch = new WriteBatch();
        for (int number : numbers) {
            batch.put(Bucket.KEY, new byte[] {(byte) number}, new byte[1]);
            batch.put(Bucket.META, new byte[] {(byte) number}, new byte[1]);
        }
        return batch;
    }

    private static List<Integer> numbers(Backend.Cursor records) {
        try (records) {
            var numbers = new ArrayList<Integer>();
            while (records.next()) numbers.add((int) records.key()[0]);
            return numbers;
        }
    }

    private static void assertHolds(Backend store, Integer... numbers) {
        try (var view = store.view()) {
            for (var bucket : List.of(Bucket.KEY, Bucket.META)) {
                assertEquals(List.of(numbers), numbers(store.scan(bucket, FIRST, null)));
                assertEquals(List.of(numbers), numbers(view.scan(bucket, FIRST, new byte[] {100})));
            }
        }
    }

    private void interrupt(Backend store, WriteBatch batch) {
        failpoints.arm(BETWEEN, name -> {
            throw new FailpointSchedule.FailpointException(name);
        });
        assertThrows(FailpointSchedule.FailpointException.class, () -> store.write(batch, true));
        failpoints.disarm(BETWEEN);
    }

    @Test
    void mainDatabaseCopiedBeforeACompaction_isRejected() throws IOException {
        var copy = new HashMap<Path, byte[]>();
        try (var store = open()) {
            store.write(puts(1, 2), true);
            for (var file : directory.toFile().listFiles(File::isFile)) {
                copy.put(file.toPath(), Files.readAllBytes(file.toPath()));
            }
            var accepted = new WriteBatch();
            accepted.put(Bucket.META, RecordCodec.utf8("scheduledCompactRev"), new byte[] {2});
            store.write(accepted, true);
            var deletion = new WriteBatch();
            deletion.delete(Bucket.KEY, new byte[] {1});
            store.write(deletion, true);
        }
        for (var file : copy.entrySet()) Files.write(file.getKey(), file.getValue());
        var failure = assertThrows(UncheckedIOException.class, this::open);
        assertTrue(failure.getMessage().contains("after a compaction"), failure::toString);
    }

    @Test
    void interruptedWrite_staysInvisibleAfterLaterWrites() {
        try (var store = open()) {
            store.write(puts(1), true);
            interrupt(store, puts(2, 3));
            assertHolds(store, 1);
        }
        try (var store = open()) {
            assertHolds(store, 1);
            assertNull(store.get(Bucket.KEY, new byte[] {2}));
            store.write(puts(2, 4), true);
            assertHolds(store, 1, 2, 4);
        }
    }

    @Test
    void interruptedFirstWrite_leavesAnEmptyStore() {
        try (var store = open()) {
            interrupt(store, puts(1));
        }
        try (var store = open()) {
            assertHolds(store);
        }
    }

    @Test
    void lostRevisions_areReportedAsCorruption() throws IOException {
        try (var store = open()) {
            store.write(puts(1), true);
        }
        var revisions = directory.resolve(SplitBackend.REVISIONS);
        environment.disk().delete(revisions);
        var failure = assertThrows(UncheckedIOException.class, this::open);
        assertTrue(failure.toString().contains("its file CURRENT is missing"), failure::toString);

        environment.disk().createDirectories(revisions);
        LevelDbBackend.open(revisions, Clock.system(), environment.disk(), Optional.of(engine))
                .close();
        failure = assertThrows(UncheckedIOException.class, this::open);
        assertTrue(failure.toString().contains("its newest revisions are missing"), failure::toString);
    }

    @Test
    void interruptedDeletionOfNewestRevision_isNotCorruption() {
        try (var store = open()) {
            store.write(puts(1, 2), true);
            var removal = new WriteBatch();
            removal.delete(Bucket.KEY, new byte[] {2});
            interrupt(store, removal);
        }
        try (var store = open()) {
            assertEquals(List.of(1), numbers(store.scan(Bucket.KEY, FIRST, null)));
        }
    }

    @Test
    void defragment_reclaimsTheSpaceOfRevokedLeases() {
        try (var backend = new BufferedBackend(open(), failpoints)) {
            var lease = new WriteBatch();
            lease.put(Bucket.LEASE, new byte[] {-1, 1}, new byte[3 << 20]);
            backend.writeThrough(lease);
            var end = new WriteBatch();
            end.delete(Bucket.LEASE, new byte[] {-1, 1});
            backend.writeThrough(end);
            MvccStore.load(backend, TestEnvironment.withCache(environment, 1000), 0, (key, id) -> {})
                    .space()
                    .defragment(true, nanos -> {});
            assertTrue(backend.sizeBytes() < 1 << 20, backend.sizeBytes() + " bytes");
        }
    }

    @Test
    void almostEmptyStore_isSmallerThanEtcdsAlsoAfterRestartAndDefragment() {
        for (int start = 1; start <= 3; start++) {
            try (var backend = new BufferedBackend(open(), failpoints)) {
                var record = new WriteBatch();
                record.put(Bucket.CLUSTER, new byte[] {(byte) start}, new byte[] {1});
                backend.writeThrough(record);
                assertTrue(backend.sizeBytes() < ETCD_EMPTY_BYTES, backend.sizeBytes() + " bytes");
                MvccStore.load(backend, TestEnvironment.withCache(environment, 1000), 0, (key, id) -> {})
                        .space()
                        .defragment(true, nanos -> {});
                assertTrue(backend.sizeBytes() < ETCD_EMPTY_BYTES, backend.sizeBytes() + " bytes");
            }
        }
    }

    @Test
    void recordsThatAreOnlyInTheLog_countTowardsTheSize() {
        var value = new byte[70_000];
        new Random(1).nextBytes(value);
        var record = new WriteBatch();
        record.put(Bucket.LEASE, new byte[1], value);
        try (var store = open()) {
            store.write(record, true);
            assertEquals(70_000, (double) store.sizeBytes(), 1000);
            store.write(record, true);
            assertEquals(140_000, (double) store.sizeBytes(), 1000);
        }
    }

    private static void setClusterVersion(Backend store, Feature feature) {
        var batch = new WriteBatch();
        batch.put(
                Bucket.CLUSTER,
                SplitBackend.CLUSTER_VERSION,
                RecordCodec.utf8(ServerVersion.of(feature).toString()));
        store.write(batch, true);
    }

    /** Writes a value that shrinks, and returns whether the blob files have grown by less than its length. */
    private boolean compresses(Backend store, int number) throws IOException {
        long before = blobFileBytes();
        var batch = new WriteBatch();
        batch.put(Bucket.KEY, new byte[] {(byte) number}, new byte[1000]);
        store.write(batch, true);
        return blobFileBytes() - before < 1000;
    }

    private long blobFileBytes() throws IOException {
        var blobs = directory.resolve(BlobBackend.BLOBS);
        long bytes = 0;
        for (var name : environment.disk().list(blobs)) bytes += Files.size(blobs.resolve(name));
        return bytes;
    }

    @Test
    void clusterVersionThatAllowsCompression_enablesItAndLocksOutOlderReleases() throws IOException {
        try (var store = open()) {
            setClusterVersion(store, Feature.STANDBY);
            assertFalse(compresses(store, 1));
        }
        assertFalse(isRefusedByOlderReleases());
        try (var store = open()) {
            assertFalse(compresses(store, 2));
            setClusterVersion(store, Feature.COMPRESSED_VALUES);
            assertTrue(compresses(store, 3));
        }
        assertTrue(isRefusedByOlderReleases());
        try (var store = open()) {
            assertTrue(compresses(store, 4));
        }
    }

    /** Repeats the check with which 0.5.0 opens a store. */
    private boolean isRefusedByOlderReleases() {
        try (var main = LevelDbBackend.open(directory, Clock.system(), environment.disk(), Optional.of(engine));
                var records = main.scan(Bucket.KEY, FIRST, new byte[] {(byte) 0xff})) {
            return records.next();
        }
    }

    @Test
    void storeInOneDatabase_isRefusedAndLeftUnchanged() {
        try (var single = LevelDbBackend.open(directory, Clock.system(), environment.disk(), Optional.of(engine))) {
            single.write(puts(1), true);
        }
        var failure = assertThrows(UncheckedIOException.class, this::open);
        assertTrue(failure.toString().contains("has its revisions in the main database"), failure::toString);
        try (var single = LevelDbBackend.open(directory, Clock.system(), environment.disk(), Optional.empty())) {
            assertHolds(single, 1);
        }
    }

    private static WriteBatch largePut(int number) {
        var batch = new WriteBatch();
        batch.put(Bucket.KEY, new byte[] {(byte) number}, new byte[100_000]);
        return batch;
    }

    @Test
    void restartBeforeTheDefragmentation_storeIsStillFragmented() {
        try (var store = open()) {
            store.write(largePut(1), true);
            var compaction = new WriteBatch();
            compaction.delete(Bucket.KEY, new byte[] {1});
            store.write(compaction, true);
        }
        try (var backend = new BufferedBackend(open(), failpoints)) {
            var store = MvccStore.load(backend, TestEnvironment.withCache(environment, 1000), 0, (key, id) -> {});
            assertTrue(store.space().reclaimableBytes() >= 100_000);
            store.space().defragment(true, nanos -> {});
            assertEquals(0, store.space().reclaimableBytes());
            assertTrue(store.space().sizeBytes() < ETCD_EMPTY_BYTES);
        }
    }
}
