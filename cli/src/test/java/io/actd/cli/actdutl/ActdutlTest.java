package io.actd.cli.actdutl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.Extensions;
import io.actd.extensions.api.restore.DataDirBuilder;
import io.actd.extensions.api.restore.InitialMembers;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.wal.Wal;
import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.membership.ClusterVersionSetRequest;
import io.actd.raft.Entry;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.ConsistentIndex;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.snapshot.BoltSnapshot;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Uses a snapshot of etcd 3.7.1, and compares with the output of its etcdutl. Other tests start servers from such
 * results.
 */
class ActdutlTest {
    @TempDir
    Path directory;

    private Path snapshot;

    private record Result(int exitCode, String out, String err) {}

    @BeforeEach
    void unpack() throws IOException {
        snapshot = directory.resolve("s.db");
        try (var packed = Objects.requireNonNull(getClass().getResourceAsStream("etcd-3.7.1.db.gz"))) {
            Files.write(snapshot, new GZIPInputStream(packed).readAllBytes());
        }
    }

    private static Result run(Object... args) {
        var out = new StringWriter();
        var err = new StringWriter();
        var line = new CommandLine(new Actdutl()).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
        int code = CommandRunner.run(
                line, Arrays.stream(args).map(Object::toString).toArray(String[]::new));
        return new Result(code, out.toString(), err.toString());
    }

    private static void assertFails(int exitCode, String text, Result result) {
        assertTrue(result.err.startsWith("Error: " + text), result.err);
        assertEquals(exitCode, result.exitCode);
        assertEquals("", result.out);
    }

    /** The names of the files beside the snapshot. */
    private TreeSet<String> files() throws IOException {
        try (var all = Files.list(directory)) {
            return new TreeSet<>(all.map(path -> path.getFileName().toString()).toList());
        }
    }

    @Test
    void status_printsWhatEtcdutlPrints() {
        assertEquals("64d75e0, 6, 2, 20 kB, 3.7.0\n", run("snapshot", "status", snapshot).out);
        assertEquals(
                "{\"hash\":105739744,\"revision\":6,\"totalKey\":2,\"totalSize\":20480,\"version\":\"3.7.0\"}\n",
                run("snapshot", "status", snapshot, "-w", "json").out);
        assertEquals(
                "\"Hash\" : 105739744\n\"Revision\" : 6\n\"Keys\" : 2\n\"Size\" : 20480\n\"Version\" : 3.7.0\n",
                run("--write-out=fields", "snapshot", "status", snapshot).out);
        assertEquals("""
                ┌─────────┬──────────┬────────────┬────────────┬─────────┐
                │  HASH   │ REVISION │ TOTAL KEYS │ TOTAL SIZE │ VERSION │
                ├─────────┼──────────┼────────────┼────────────┼─────────┤
                │ 64d75e0 │        6 │          2 │      20 kB │   3.7.0 │
                └─────────┴──────────┴────────────┴────────────┴─────────┘
                """, run("snapshot", "status", snapshot, "-w", "table").out);
    }

    @Test
    void versionFlag_printsWhatTheCommandPrints() {
        assertTrue(run("--version").out.startsWith("actdutl version: 3."));
        assertEquals(run("version"), run("--version"));
    }

    @Test
    void invalidArguments_failAsInEtcdutl() { // spec ctl.md §1.2
        assertFails(128, "snapshot status requires exactly one argument", run("snapshot", "status"));
        assertFails(4, "unsupported output format", run("snapshot", "status", snapshot, "-w", "xml"));
        assertFails(4, "protobuf not supported", run("snapshot", "status", snapshot, "-w", "protobuf"));
        assertFails(1, "unknown command \"foo\" for \"actdutl\"", run("foo"));
        assertFails(1, "unknown flag: --foo", run("snapshot", "status", snapshot, "--foo"));
        assertFails(
                1, directory.resolve("none") + ": no such file", run("snapshot", "status", directory.resolve("none")));
        assertFails(
                128,
                "--mark-compacted required if --revision-bump > 0",
                run("snapshot", "restore", snapshot, "--bump-revision", 5));
        assertFails(1, "couldn't find local name \"x\"", run("snapshot", "restore", snapshot, "--name", "x"));
    }

    private Result restore(Object... more) {
        var args = new java.util.ArrayList<Object>(
                List.of("snapshot", "restore", snapshot, "--data-dir", directory.resolve("new")));
        args.addAll(List.of(more));
        return run(args.toArray());
    }

    private Map<String, String> metaRecords() {
        var records = new HashMap<String, String>();
        var store = directory.resolve("new/member/snap/db-0000000000000000");
        try (var backend = BackendFactory.NATIVE.open(store, DataDirBuilder.ENVIRONMENT);
                var meta = backend.scan(Bucket.META, new byte[0], null)) {
            while (meta.next()) {
                records.put(new String(meta.key(), StandardCharsets.US_ASCII), Arrays.toString(meta.value()));
            }
        }
        return records;
    }

    @Test
    void restoredMember_belongsToNewCluster() throws IOException {
        var cluster = "m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380";
        var result = restore(
                "--name", "m2", "--initial-cluster", cluster, "--initial-advertise-peer-urls", "http://10.0.0.2:2380");
        assertEquals("", result.out);
        assertEquals(0, result.exitCode, result.err);
        assertEquals(List.of("new", "s.db"), List.copyOf(files()));
        var initialMembers = InitialMembers.of("m2", cluster, "etcd-cluster", "http://10.0.0.2:2380");
        var walDir = directory.resolve("new/member/wal");
        var log = Wal.read(DataDirBuilder.ENVIRONMENT.disk(), walDir);
        assertEquals(initialMembers.self(), log.metadata().memberId());
        assertEquals(initialMembers.clusterId(), log.metadata().clusterId());
        assertEquals(2, log.snapshot().index());
        assertEquals(2, log.snapshot().membership().voters().size());
        assertTrue(DiskIdentity.of(DataDirBuilder.ENVIRONMENT, walDir).used());
        var restored = MarkerFile.RESTORED
                .read(DataDirBuilder.ENVIRONMENT.disk(), directory.resolve("new"))
                .orElseThrow();
        assertEquals("m2", restored.self());
        assertEquals(cluster, restored.initialCluster());
        try (var backend = BackendFactory.NATIVE.open(
                        directory.resolve("new/member/snap/db-0000000000000000"), DataDirBuilder.ENVIRONMENT);
                var view = backend.view()) {
            assertEquals(log.snapshot(), ConsistentIndex.read(view));
        }
    }

    @Test
    void bumpedRevision_isCompacted() { // spec FM-65
        assertEquals(0, restore("--bump-revision", 1000, "--mark-compacted").exitCode);
        assertTrue(
                metaRecords().get("scheduledCompactRev").startsWith("[0, 0, 0, 0, 0, 0, 3, -18, 95"), "revision 1006");
    }

    @Test
    void badSnapshots_leaveNothingBehind() throws IOException {
        var whole = Files.readAllBytes(snapshot);
        var changed = whole.clone();
        changed[9000] ^= 1;
        Files.write(snapshot, changed);
        assertFails(1, "expected sha256 [", restore());
        Files.write(snapshot, Arrays.copyOf(whole, 10_000));
        assertFails(1, "snapshot missing hash but --skip-hash-check=false", restore());
        assertFails(1, "corrupt at page 2: the file ends here", restore("--skip-hash-check"));
        try (var packed = new GZIPOutputStream(Files.newOutputStream(snapshot))) {
            packed.write(whole);
        }
        assertFails(1, snapshot + " is compressed with gzip: unpack it first", restore());
        assertFails(1, snapshot + " is compressed with gzip", restore("--skip-hash-check"));
        try (var packed = new ZipOutputStream(Files.newOutputStream(snapshot))) {
            packed.putNextEntry(new ZipEntry("s.db"));
        }
        assertFails(1, snapshot + " is a zip archive", restore());
        Files.writeString(snapshot, "something else");
        assertFails(1, "not a file of bbolt", restore("--skip-hash-check"));
        assertEquals(List.of("s.db"), List.copyOf(files()));
    }

    private void saveSnapshotAt(ServerVersion version, Path store, AlarmType... alarms) throws IOException {
        var environment = DataDirBuilder.ENVIRONMENT;
        var backend = new BufferedBackend(BackendFactory.NATIVE.open(store, environment), environment.failpoints());
        var options = new StateMachine.Options(0, 2, 1, version, Extensions.state());
        try (var state =
                StateMachine.open(backend, environment, options, revision -> ResponseHeader.getDefaultInstance())) {
            var command = InternalRaftRequest.newBuilder()
                    .setClusterVersionSet(ClusterVersionSetRequest.newBuilder().setVer(version.toString()));
            state.apply(new Entry(1, 1, Entry.Type.NORMAL, CommandPayload.of(command.build())));
            for (var type : alarms) {
                command.getAlarmBuilder().setAction(AlarmAction.ACTIVATE).setAlarm(type);
                state.apply(new Entry(
                        1, state.view().appliedIndex() + 1, Entry.Type.NORMAL, CommandPayload.of(command.build())));
            }
            state.flush();
            try (var chunks = BoltSnapshot.of(state.view());
                    var out = Files.newOutputStream(snapshot)) {
                for (var chunk = chunks.next(); chunk != null; chunk = chunks.next()) out.write(chunk.bytes());
            }
        }
    }

    @Test
    void snapshotWithAlarms_restoreNamesEach(@TempDir Path store) throws IOException {
        saveSnapshotAt(ServerVersion.CURRENT, store, AlarmType.NOSPACE, AlarmType.CORRUPT);
        var result = restore();
        assertEquals(0, result.exitCode, result.err);
        for (var text : List.of("Warning: ", "alarm NOSPACE", "alarm CORRUPT", "actdctl alarm disarm")) {
            assertTrue(result.err.contains(text), result.err);
        }
    }

    @Test
    void snapshotOfActd_restoresItsFeatureLevel(@TempDir Path store) throws IOException {
        var version = ServerVersion.of(Feature.EXTENSIONS);
        saveSnapshotAt(version, store);
        assertEquals(0, restore("--bump-revision=0").exitCode);
        var environment = DataDirBuilder.ENVIRONMENT;
        try (var restored =
                BackendFactory.NATIVE.open(directory.resolve("new/member/snap/db-0000000000000000"), environment)) {
            var backend = new BufferedBackend(restored, environment.failpoints());
            assertEquals(version, new ClusterTable(backend, ServerVersion.CURRENT).version());
        }
    }

    @Test
    void snapshotOfLaterRelease_isNotRestored(@TempDir Path store) throws IOException {
        saveSnapshotAt(new ServerVersion(3, 7, ServerVersion.CURRENT.level() + 1, "9.0.0"), store);
        assertFails(
                1, "the snapshot has features that this release lacks: restore it with actd 9.0.0 or later", restore());
        assertEquals(List.of("s.db"), List.copyOf(files()));
    }

    @Test
    void existingDirectory_isNotOverwritten() throws IOException {
        var there = Files.createDirectories(directory.resolve("new/member"));
        var target = directory.resolve("new");
        assertFails(1, "data-dir \"" + target + "\" not empty or could not be read", restore());
        Files.delete(there);
        assertEquals(0, restore().exitCode);
        assertFails(
                1,
                "wal-dir \"" + target + "\" exists",
                run("snapshot", "restore", snapshot, "--data-dir", directory.resolve("other"), "--wal-dir", target));
    }

    @Test
    void directoryWithoutBackup_failsVerification() throws IOException {
        assertFails(1, directory + " holds no backup", run("backup", "verify", directory));
        Files.createDirectory(directory.resolve("20261220T104207Z"));
        assertFails(1, directory + " has no snapshot yet", run("backup", "verify", directory));
    }

    @Test
    void wrongKindOfDirectory_isRejected() {
        assertFails(1, directory + " is a directory", run("snapshot", "status", directory));
        restore();
        var ofActd = directory.resolve("new");
        assertFails(1, ofActd + " is a data directory of actd", run("import", ofActd));
    }

    @Test
    void walDirFlag_placesWal() {
        assertEquals(0, restore("--wal-dir", directory.resolve("log")).exitCode);
        var log = Wal.read(DataDirBuilder.ENVIRONMENT.disk(), directory.resolve("log"));
        assertEquals(1, log.snapshot().index());
    }

    @Test
    void otherDirectories_areNotImportedOrExported() {
        assertFails(1, directory.resolve("member/wal") + " does not exist", run("import", directory));
        assertFails(1, directory.resolve("member/wal") + " does not exist", run("export", directory));
    }

    @Test
    void restoredMemberThatHasNotJumped_isNotExported() {
        restore();
        assertFails(1, "the revision of this restored member has not jumped", run("export", directory.resolve("new")));
    }

    @Test
    void restoredMember_defragmentsAndNeedsNoMigration() throws IOException {
        var dataDir = directory.resolve("new");
        restore();
        var blobs = Files.createDirectories(dataDir.resolve("member/snap/db-0000000000000000/blobs"));
        var unused = Files.write(blobs.resolve("00000000000000ff.blob"), new byte[2000]);
        assertTrue(run("defrag", "--data-dir", dataDir).err.startsWith("defragmented " + dataDir + ": "));
        assertFalse(Files.exists(unused));
        assertTrue(run("migrate", "--data-dir", dataDir).err.contains("need no migration"));
        assertFails(1, directory.resolve("member/wal") + " does not exist", run("defrag", "--data-dir", directory));
    }

    @Test
    void usageLine_namesTheArguments() {
        assertTrue(run("backup", "restore", "-h").out.startsWith("Usage: actdutl backup restore [FLAGS] LOCATION\n"));
        assertTrue(run("help", "backup").out.startsWith("Usage: actdutl backup [FLAGS] COMMAND\n"));
        assertTrue(run("man").out.contains("\n.B actdutl snapshot status [FLAGS] FILE\n"));
    }

    @Test
    void backupListOfAnEmptyDirectory_saysSo() throws IOException {
        var empty = Files.createDirectory(directory.resolve("empty"));
        var note = "No backup found in " + empty + ". \"actdctl backup run\" creates one.\n";
        assertEquals(new Result(0, "", note), run("backup", "list", empty));
        assertEquals(new Result(0, "[]\n", note), run("backup", "list", empty, "-w", "json"));
    }

    @Test
    void manualPage_hasCommandsAndFlags() {
        var page = run("man").out;
        assertTrue(page.startsWith(".TH ACTDUTL 1\n"), page);
        assertTrue(page.contains(".SS snapshot restore\n") && page.contains("\n.B \\-\\-skip\\-hash\\-check\n"), page);
        assertFalse(page.contains("DEFAULT"), page);
    }

    @Test
    void completion_listsCommandsAndFlags() {
        for (var shell : List.of("bash", "zsh", "fish")) {
            var script = run("completion", shell).out;
            assertTrue(script.contains("restore") && script.contains("skip-hash-check"), script);
        }
    }
}
