package io.actd.multijvm.damage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.damage.DamagedMember.Outcome;
import io.actd.multijvm.damage.FaultyDisk.Damage;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.multijvm.server.Members;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks the table of damaged files in docs/operations/lost-disks.md. By default it runs a sample of the cases. With
 * {@code -Dfaults.cases=REGEX} it runs those whose names contain a match, so a dot selects all.
 */
@Tag("slow")
class DamagedFilesIT {
    enum Role {
        SOLE,
        LEADER,
        FOLLOWER
    }

    /** The state of the member when its file is damaged. A running member is restarted afterwards. */
    enum State {
        STOPPED,
        RUNNING
    }

    record Case(StorageEngine engine, Role role, State state, FileKind kind, Damage damage) {
        boolean alone() {
            return role == Role.SOLE;
        }

        /**
         * LevelDB maps some files into memory. While it has them open, only changes to their records are within actd's
         * reach.
         */
        boolean applies() {
            if (engine == StorageEngine.ROCKSDB) return true;
            return switch (kind) {
                case IDENTITY -> false;
                case MAIN_TABLE, MAIN_LOG, MAIN_MANIFEST, REVISIONS_TABLE, REVISIONS_LOG, REVISIONS_MANIFEST ->
                    state == State.STOPPED || (damage != Damage.TRUNCATED && damage != Damage.UNREADABLE);
                default -> true;
            };
        }

        /** Consecutive cases with the same value share their processes. */
        String fixture() {
            return engine
                    + (alone() ? " alone" : " cluster")
                    + (alone() && kind == FileKind.OLD_WAL_SEGMENT ? " with two segments" : "");
        }

        @Override
        public String toString() {
            return engine + " " + role + " " + state + " " + kind + " " + damage;
        }
    }

    /** @param template the files with which each case of a sole member begins */
    private record Fixture(String name, Members<ServerProcess> cluster, Model model, Path template) {}

    @RegisterExtension
    static final Servers SERVERS = new Servers();

    private static FaultyDisk disk;
    private static @Nullable Fixture reusable;

    @BeforeAll
    static void compileLibrary(@TempDir Path directory) throws IOException {
        assumeTrue(ServerUnderTest.underTest() == ServerUnderTest.ACTD, "these are the files of actd");
        disk = new FaultyDisk(directory);
    }

    private static Set<Outcome> expected(Case c) {
        var lostStore = c.alone() ? Outcome.REFUSES_TO_START : Outcome.STORE_REPLACED;
        var lostDisk = c.alone() ? Outcome.REFUSES_TO_START : Outcome.MEMBER_REPLACED;
        boolean running = c.state() == State.RUNNING;
        boolean missing = c.damage() == Damage.MISSING;
        return switch (c.kind()) {
            case BLOB -> Set.of(c.alone() ? Outcome.VALUES_LOST : Outcome.RECORDS_REPAIRED);
            // A compaction can still read a deleted table that is open, and RocksDB's also uses cached blocks.
            case MAIN_TABLE, REVISIONS_TABLE ->
                orUnaffected(lostStore, running && (missing || c.engine() == StorageEngine.ROCKSDB));
            // A compaction replaces the log, and the WAL may still have the entries of a lost batch.
            case MAIN_LOG, REVISIONS_LOG -> orUnaffected(lostStore, running || c.damage() != Damage.UNREADABLE);
            // The last record may be dispensable, and RocksDB replaces a manifest that it finds missing.
            case MAIN_MANIFEST, REVISIONS_MANIFEST ->
                orUnaffected(lostStore, missing ? running : c.damage() != Damage.UNREADABLE);
            case MAIN_CURRENT, REVISIONS_CURRENT -> Set.of(lostStore);
            case MAIN_LIVE_LOGS, REVISIONS_LIVE_LOGS, IDENTITY, CHECKPOINT, SCRUB_POSITION, OLD_WAL_SEGMENT ->
                Set.of(Outcome.UNAFFECTED);
            case DISK_JSON -> Set.of(c.alone() && missing ? Outcome.UNAFFECTED : lostDisk);
            case LAST_WAL_SEGMENT -> Set.of(lostDisk);
        };
    }

    private static Set<Outcome> orUnaffected(Outcome usual, boolean mayBeUnaffected) {
        return mayBeUnaffected ? Set.of(usual, Outcome.UNAFFECTED) : Set.of(usual);
    }

    static Stream<Case> cases() {
        var all = new ArrayList<Case>();
        for (var kind : FileKind.values()) {
            for (var damage : Damage.values()) {
                for (var engine : StorageEngine.values()) {
                    for (var role : Role.values()) {
                        for (var state : State.values()) all.add(new Case(engine, role, state, kind, damage));
                    }
                }
            }
        }
        var wanted = System.getProperty("faults.cases");
        return all.stream()
                .filter(Case::applies)
                .filter(c -> wanted == null
                        ? isInSample(c) && TestSize.of(isInSmallSample(c), true)
                        : Pattern.compile(wanted).matcher(c.toString()).find())
                .sorted(Comparator.comparing(Case::fixture));
    }

    /**
     * The sample has each kind of file once on a sole member and once in a cluster. The role, the damage, the engine
     * and the state rotate.
     */
    private static boolean isInSample(Case c) {
        int kind = List.of(FileKind.values()).indexOf(c.kind());
        if (c.role() == (kind % 2 == 0 ? Role.FOLLOWER : Role.LEADER)) return false;
        int role = List.of(Role.values()).indexOf(c.role());
        var damage = Damage.values()[(kind + 2 * role + 4) % Damage.values().length];
        var engine =
                c.kind() == FileKind.IDENTITY || (kind + role) % 3 == 0 ? StorageEngine.ROCKSDB : StorageEngine.LEVELDB;
        var running = new Case(engine, c.role(), State.RUNNING, c.kind(), damage);
        boolean runs = running.applies() && (c.role() == Role.LEADER || (kind + role) % 4 == 1);
        return c.equals(runs ? running : new Case(engine, c.role(), State.STOPPED, c.kind(), damage));
    }

    /** The small sample still has each kind of damage and of outcome, and both engines. */
    private static boolean isInSmallSample(Case c) {
        return switch (c.kind()) {
            case BLOB -> true;
            case REVISIONS_CURRENT, LAST_WAL_SEGMENT -> !c.alone();
            case REVISIONS_TABLE, CHECKPOINT -> c.alone();
            default -> false;
        };
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("cases")
    void damagedFile_isNeverServedAndHasTheDocumentedOutcome(Case c) throws IOException {
        var fixture = takeFixture(c);
        Outcome outcome;
        try {
            outcome = c.alone() ? runAlone(c, fixture) : runInCluster(c, fixture);
            reusable = fixture;
        } finally {
            disk.endReadErrors();
            if (c.alone()) fixture.cluster().member(0).kill9();
        }
        System.out.println(c + ": " + outcome);
        assertTrue(expected(c).contains(outcome), c + ": " + outcome + " instead of " + expected(c));
    }

    private static Fixture takeFixture(Case c) {
        var previous = reusable;
        reusable = null;
        if (previous != null && previous.name().equals(c.fixture())) return previous;
        SERVERS.closeAll();
        var cluster = Members.start(
                SERVERS,
                disk.environment(),
                c.alone() ? 1 : 3,
                "--backend=" + c.engine().name().toLowerCase(Locale.ROOT),
                // Without a snapshot record, a member would rebuild any damaged store from its WAL.
                "--snapshot-count=1",
                "--backend-batch-interval=20ms",
                "--bcrypt-cost=4");
        var fixture = new Fixture(
                c.fixture(), cluster, new Model(), SERVERS.newDirectory().resolve("template"));
        if (c.alone()) {
            fillFiles(c, cluster.member(0), fixture.model());
            assertEquals(0, cluster.member(0).terminate());
            copy(cluster.member(0).config().dataDir(), fixture.template());
        }
        return fixture;
    }

    private static Outcome runAlone(Case c, Fixture fixture) throws IOException {
        var process = fixture.cluster().member(0);
        var model = fixture.model().copy();
        Servers.delete(process.config().dataDir());
        copy(fixture.template(), process.config().dataDir());
        if (c.state() == State.RUNNING) model.write(process.restart());
        return damage(c, process, model);
    }

    private static Outcome runInCluster(Case c, Fixture fixture) throws IOException {
        var cluster = fixture.cluster();
        var process = c.role() == Role.LEADER ? cluster.leader() : cluster.follower();
        fillFiles(c, process, fixture.model());
        var outcome = damage(c, process, fixture.model());
        cluster.awaitEqualHashes();
        return outcome;
    }

    private static void fillFiles(Case c, ServerProcess process, Model model) {
        try (var client = process.connect()) {
            while (c.kind() == FileKind.OLD_WAL_SEGMENT
                    && FileKind.LAST_WAL_SEGMENT
                                    .list(process.config().dataDir())
                                    .size()
                            < 2) {
                Await.retry("a large entry", () -> client.delete("x".repeat(1 << 20)));
            }
        }
        model.write(process);
        model.compact(process);
        model.write(process);
    }

    private static Outcome damage(Case c, ServerProcess process, Model model) throws IOException {
        var dataDir = process.config().dataDir();
        var member = new DamagedMember(process, model, c.alone());
        if (c.state() == State.STOPPED && !c.alone()) member.stop();
        var place = c.kind() == FileKind.SCRUB_POSITION
                ? saveScrubPosition(dataDir)
                : c.kind().locate(dataDir, model);
        // Nothing repairs an old segment, and the next case needs it.
        var original = c.kind() == FileKind.OLD_WAL_SEGMENT ? Files.readAllBytes(place.file()) : null;
        disk.apply(c.damage(), place);
        if (c.state() == State.RUNNING) {
            member.compareAroundCompaction();
            member.stop();
        }
        // A supervisor would start the member again, and the first attempt must not have hidden the damage.
        if (member.start()) member.compareAroundCompaction();
        else if (c.state() == State.STOPPED) assertFalse(member.start(), "the second start is refused too");
        if (original != null) Files.write(place.file(), original);
        return member.outcome();
    }

    /** Writes the file that a restart during the scrub of a large store leaves. It has the key of a revision. */
    private static FaultyDisk.Place saveScrubPosition(Path dataDir) throws IOException {
        var file = FileKind.MAIN_CURRENT.list(dataDir).getLast().resolveSibling("scrub");
        Files.write(file, ByteBuffer.allocate(18).putLong(2).put((byte) '_').array());
        return new FaultyDisk.Place(file, 1);
    }

    private static void copy(Path from, Path to) {
        var copied = ExternalCommand.run(
                List.of("cp", "-a", "--sparse=always", from.toString(), to.toString()), Map.of(), "");
        assertEquals(0, copied.exitCode(), copied.all());
    }
}
