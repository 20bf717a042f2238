package io.actd.statemachine.snapshot;

import static io.actd.statemachine.snapshot.SampleStores.CLUSTER;
import static io.actd.statemachine.snapshot.SampleStores.metadata;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.FailpointSchedule.FailpointException;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalMetadata;
import io.actd.persistence.wal.WalMetrics;
import io.actd.persistence.wal.WalOptions;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.ConsistentIndex;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The power fails while a snapshot is received and installed. The next start finds either the old store with the old
 * WAL, or the new store with its snapshot record.
 */
class StoreDirectoriesTest {
    private static final Path WAL = Path.of("/data/member/wal");
    private static final Path SNAP = Path.of("/data/member/snap");
    private static final WalOptions OPTIONS = new WalOptions(4096, 5, WalMetrics.NONE, Runnable::run);

    private final SimulatedDisk disk = new SimulatedDisk();
    private final Failpoints failpoints = new Failpoints();
    private final Environment environment = new Environment(Clock.system(), disk, new SplittableRandom(1), failpoints);
    private final MemoryBackendFactory backends = new MemoryBackendFactory();
    private final StoreDirectories stores = new StoreDirectories(backends, environment, SNAP);

    static List<String> failpoints() {
        var names = new ArrayList<>(SnapshotFailpoints.ALL);
        names.addAll(List.of("wal-before-write", "wal-after-write-before-sync", "wal-after-sync"));
        names.add("wal-after-mark");
        return names;
    }

    @ParameterizedTest
    @MethodSource("failpoints")
    void crashDuringInstall_recoversTheOldOrTheNewStore(String failpoint) throws IOException { // D17
        for (int seed = 0; seed < 20; seed++) {
            var test = new StoreDirectoriesTest();
            test.scenario(failpoint, new SplittableRandom(seed));
        }
    }

    private void scenario(String failpoint, SplittableRandom random) throws IOException {
        disk.createDirectories(SNAP);
        var leader = SampleStores.random(random.nextLong(), 100, 3);
        try (var wal = Wal.create(environment, WAL, new WalMetadata(1, CLUSTER), OPTIONS)) {
            // After the commit index the log differs from the leader's, sometimes beyond the snapshot.
            wal.append(
                    new WalBatch(entries(2, 1, random.nextBoolean() ? 60 : 120), new HardState(2, 1, 50), null, true));
            fill(stores.open(StoreDirectories.INITIAL_NAME).backend(), 40, 2);
            int left = random.nextInt(2);
            failpoints.arm(failpoint, new CrashAt(left));
            install(wal, leader, metadata(100, 3));
        } catch (FailpointException expected) {
            assertEquals("failpoint " + failpoint + " reached", expected.getMessage());
        }
        failpoints.disarm(failpoint);
        disk.crash(random);
        backends.crash();
        check(leader);
        check(leader);
    }

    private static final class CrashAt implements Failpoints.Action {
        private int left;

        CrashAt(int left) {
            this.left = left;
        }

        @Override
        public void hit(String name) {
            if (left-- == 0) throw new FailpointException(name);
        }
    }

    /** Performs the same steps as the actors, in the same order. */
    private void install(Wal wal, Backend leader, SnapshotMetadata metadata) {
        try (var restorer = stores.newRestorer(CLUSTER, metadata)) {
            for (var chunk : SampleStores.chunks(leader, 300)) {
                restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
            }
        }
        wal.append(new WalBatch(List.of(), new HardState(3, 0, metadata.index()), metadata, true));
        stores.delete(StoreDirectories.INITIAL_NAME);
    }

    private void check(Backend leader) throws IOException {
        try (var wal = Wal.open(environment, WAL, OPTIONS)) {
            var log = wal.recovered();
            var store = stores.openFor(log);
            long applied = ConsistentIndex.read(store.backend()).index();
            if (log.snapshot().index() == 100) {
                assertEquals(SampleStores.records(leader), SampleStores.records(store.backend()));
                assertEquals(100, log.lastIndex());
            } else {
                assertEquals(40, applied);
                assertTrue(log.lastIndex() >= 60);
            }
            stores.deletePendingUpTo(Long.MAX_VALUE);
            assertEquals(List.of(store.name()), StoreDirectories.list(disk, SNAP));
        }
    }

    private static void fill(Backend backend, long index, long term) {
        var records = new WriteBatch();
        SampleStores.meta(records, "consistent_index", index);
        SampleStores.meta(records, "term", term);
        backend.write(records, true);
    }

    private static List<Entry> entries(long term, long from, long to) {
        var entries = new ArrayList<Entry>();
        for (long i = from; i <= to; i++) entries.add(new Entry(term, i, Entry.Type.NORMAL, Payload.of(new byte[20])));
        return entries;
    }

    @Test
    void storeNeverInstalled_isPendingAfterARestart() throws IOException {
        disk.createDirectories(SNAP);
        var leader = SampleStores.random(7, 100, 3);
        try (var wal = Wal.create(environment, WAL, new WalMetadata(1, CLUSTER), OPTIONS)) {
            try (var restorer = stores.newRestorer(CLUSTER, metadata(100, 3))) {
                for (var chunk : SampleStores.chunks(leader, 300)) {
                    restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
                }
            }
            // The member then caught up through the log, and kept its current store.
            wal.append(new WalBatch(entries(3, 1, 200), new HardState(3, 1, 200), null, true));
            fill(stores.open(StoreDirectories.INITIAL_NAME).backend(), 180, 3);
            wal.append(new WalBatch(List.of(), null, metadata(150, 3), true));
        }
        try (var wal = Wal.open(environment, WAL, OPTIONS)) {
            stores.takePending();
            assertEquals(
                    StoreDirectories.INITIAL_NAME,
                    stores.openFor(wal.recovered()).name());
        }
        stores.deletePendingUpTo(99);
        assertEquals(
                List.of(StoreDirectories.INITIAL_NAME, StoreDirectories.nameOf(100)),
                StoreDirectories.list(disk, SNAP));
        stores.deletePendingUpTo(180);
        assertEquals(List.of(StoreDirectories.INITIAL_NAME), StoreDirectories.list(disk, SNAP));
    }

    @Test
    void unreadableLeftoverStore_isDeleted(@TempDir Path directory) throws IOException {
        var real = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
        var realStores = new StoreDirectories(BackendFactory.NATIVE, real, directory);
        try (var wal = Wal.create(environment, WAL, new WalMetadata(1, CLUSTER), OPTIONS)) {
            wal.append(new WalBatch(entries(2, 1, 60), new HardState(2, 1, 50), null, true));
            try (var used = realStores.open(StoreDirectories.INITIAL_NAME).backend()) {
                fill(used, 40, 2);
            }
            realStores.newRestorer(CLUSTER, metadata(100, 3)).close();
            var leftover = directory.resolve(StoreDirectories.nameOf(100));
            for (var name : real.disk().list(leftover)) {
                if (name.startsWith("MANIFEST")) real.disk().delete(leftover.resolve(name));
            }
        }
        try (var wal = Wal.open(environment, WAL, OPTIONS);
                var backend = realStores.openFor(wal.recovered()).backend()) {
            assertEquals(40, ConsistentIndex.read(backend).index());
        }
        assertEquals(List.of("db", StoreDirectories.INITIAL_NAME), real.disk().list(directory));
    }

    @Test
    void restoredNativeStore_isOpenedAfterRestart(@TempDir Path directory) throws IOException {
        var real = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
        var snap = directory.resolve("snap");
        real.disk().createDirectories(snap);
        var realStores = new StoreDirectories(BackendFactory.NATIVE, real, snap);
        var leader = SampleStores.random(8, 100, 3);
        try (var wal = Wal.create(real, directory.resolve("wal"), new WalMetadata(1, CLUSTER), OPTIONS)) {
            wal.append(new WalBatch(entries(2, 1, 60), new HardState(2, 1, 50), null, true));
            try (var old = realStores.open(StoreDirectories.INITIAL_NAME).backend()) {
                fill(old, 40, 2);
            }
            try (var restorer = realStores.newRestorer(CLUSTER, metadata(100, 3))) {
                for (var chunk : SampleStores.chunks(leader, 300)) {
                    restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
                }
            }
            wal.append(new WalBatch(List.of(), new HardState(3, 0, 100), metadata(100, 3), true));
        }
        try (var wal = Wal.open(real, directory.resolve("wal"), OPTIONS)) {
            var store = realStores.openFor(wal.recovered());
            try (var backend = store.backend()) {
                assertEquals(StoreDirectories.nameOf(100), store.name());
                assertEquals(SampleStores.records(leader), SampleStores.records(backend));
            }
        }
        assertEquals(List.of("db", StoreDirectories.nameOf(100)), real.disk().list(snap));
    }

    /** LevelDB points CURRENT to the first manifest of a database without syncing that manifest. */
    @ParameterizedTest
    @ValueSource(strings = {".", SplitBackend.REVISIONS})
    void powerLostWhileFirstStoreIsCreated_itIsCreatedAgainButNotOnceUsed(String database, @TempDir Path snap)
            throws IOException {
        var real = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
        BackendFactory interrupted = (directory, unused) -> {
            BackendFactory.NATIVE.open(directory, real).close();
            throw new FailpointException("power loss");
        };
        var realStores = new StoreDirectories(BackendFactory.NATIVE, real, snap);
        try (var wal = Wal.create(environment, WAL, new WalMetadata(1, CLUSTER), OPTIONS)) {
            assertThrows(FailpointException.class, () -> new StoreDirectories(interrupted, real, snap)
                    .openFor(wal.recovered()));
            emptyManifests(snap.resolve(StoreDirectories.INITIAL_NAME).resolve(database));

            try (var backend = realStores.openFor(wal.recovered()).backend()) {
                fill(backend, 40, 2);
            }
            assertEquals(
                    List.of("db", StoreDirectories.INITIAL_NAME), real.disk().list(snap));

            emptyManifests(snap.resolve(StoreDirectories.INITIAL_NAME).resolve(database));
            assertThrows(UncheckedIOException.class, () -> realStores.openFor(wal.recovered()));
        }
    }

    @Test
    void powerLostDuringTheFirstStart_placeholderIsMissingOrComplete() throws IOException { // spec FM-43
        try (var wal = Wal.create(environment, WAL, new WalMetadata(1, CLUSTER), OPTIONS)) {
            for (int seed = 0; seed < 100; seed++) {
                var test = new StoreDirectoriesTest();
                test.disk.createDirectories(SNAP);
                var crash = new CrashAt(seed % 20);
                test.disk.onEveryOperation((operation, path) -> crash.hit("power loss"));
                try {
                    test.stores.openFor(wal.recovered());
                } catch (FailpointException expected) {
                    test.backends.crash();
                }
                test.disk.onEveryOperation((operation, path) -> {});
                test.disk.crash(new SplittableRandom(seed));
                var file = SNAP.resolve("db");
                assertTrue(!test.disk.exists(file) || test.disk.readAll(file).length > 0);
                assertFalse(PlaceholderFile.isEtcdStore(test.disk, SNAP));
                test.stores.openFor(wal.recovered());
                assertEquals(List.of("db", StoreDirectories.INITIAL_NAME), test.disk.list(SNAP));
            }
        }
    }

    @Test
    void placeholderTruncated_isWrittenAgain() throws IOException {
        try (var wal = Wal.create(environment, WAL, new WalMetadata(1, CLUSTER), OPTIONS)) {
            stores.openFor(wal.recovered());
            try (var file = disk.open(SNAP.resolve("db"))) {
                file.truncate(0);
            }
            assertFalse(PlaceholderFile.isEtcdStore(disk, SNAP));
            stores.openFor(wal.recovered());
            assertTrue(disk.readAll(SNAP.resolve("db")).length > 0);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"db", "db-0000000000000020"})
    void directoryOfAnEarlierRelease_isOpenedAndKeepsItsLayout(String name) throws IOException {
        try (var wal = Wal.create(environment, WAL, new WalMetadata(1, CLUSTER), OPTIONS)) {
            wal.append(new WalBatch(entries(2, 1, 60), new HardState(2, 1, 50), null, true));
            fill(stores.open(name).backend(), 40, 2);
        }
        try (var wal = Wal.open(environment, WAL, OPTIONS)) {
            assertEquals(
                    40,
                    ConsistentIndex.read(stores.openFor(wal.recovered()).backend())
                            .index());
        }
        assertEquals(List.of(name), disk.list(SNAP));
    }

    private static void emptyManifests(Path database) throws IOException {
        for (var name : new SystemDisk().list(database)) {
            if (name.startsWith("MANIFEST")) Files.write(database.resolve(name), new byte[0]);
        }
    }
}
