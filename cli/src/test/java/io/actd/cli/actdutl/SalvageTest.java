package io.actd.cli.actdutl;

import static io.actd.extensions.api.restore.DataDirBuilder.ENVIRONMENT;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.collect.Maps;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.actd.extensions.api.restore.DataDirBuilder;
import io.actd.extensions.api.restore.OfflineState;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.node.Actd;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalOptions;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.Compare;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.auth.UserAddOptions;
import io.actd.protocol.extension.UndoRequest;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Payload;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Damages the directories of real members, and compares what is salvaged with a model. */
@Tag("slow")
class SalvageTest {
    private static final String STORE = "member/snap/db-0000000000000000/";

    @TempDir
    static Path fixtures;

    @TempDir
    Path directory;

    private static final Map<String, String> WRITTEN = new ConcurrentHashMap<>();

    private final Map<String, String> model = new TreeMap<>();
    private Path old;
    private Path salvaged;

    private record Result(int exitCode, List<String> keys, String err) {}

    private enum Damage {
        FLIP,
        ZERO,
        TRUNCATE,
        DELETE,
        UNREADABLE;

        void apply(Path file, Random random) throws IOException {
            var bytes = Files.readAllBytes(file);
            int used = bytes.length;
            while (used > 1 && bytes[used - 1] == 0) used--;
            int at = random.nextInt(used);
            switch (this) {
                case FLIP -> bytes[at] ^= (byte) (1 << random.nextInt(8));
                case ZERO -> Arrays.fill(bytes, at & -512, Math.min((at & -512) + 512, used), (byte) 0);
                case TRUNCATE -> bytes = Arrays.copyOf(bytes, at);
                case DELETE, UNREADABLE -> Files.delete(file);
            }
            if (this == UNREADABLE) Files.createDirectory(file); // it can be opened, but each read fails
            else if (this != DELETE) Files.write(file, bytes);
        }
    }

    @BeforeEach
    void chooseDirectories() {
        old = directory.resolve("old");
        salvaged = directory.resolve("new");
    }

    @Test
    void completeWal_rebuildsEverythingForTheOldCommandLine() throws Exception {
        var flags = flags(old, "rocksdb");
        flags.put("initial-cluster-token", "own");
        JsonNode before;
        try (var member = Actd.start(flags)) {
            before = call(member, "kv/put", "{\"key\":\"aw==\",\"value\":\"dg==\"}")
                    .get("header");
            call(
                    member,
                    "maintenance/alarm",
                    "{\"action\":\"ACTIVATE\",\"alarm\":\"CORRUPT\",\"memberID\":" + before.get("member_id") + "}");
            assertRefused("is running", run(old, salvaged));
        }
        ENVIRONMENT.disk().delete(old.resolve(STORE + "revisions"));
        assertEquals(List.of(), salvage().keys);

        flags.put("data-dir", salvaged.toString());
        try (var member = Actd.start(flags)) {
            var range = call(member, "kv/range", "{\"key\":\"aw==\"}");
            assertEquals("dg==", range.at("/kvs/0/value").asText());
            assertEquals(before.get("cluster_id"), range.at("/header/cluster_id"));
            assertTrue(range.at("/header/revision").asLong() >= 1_000_000_002);
            assertTrue(range.at("/header/raft_term").asLong()
                    > before.get("raft_term").asLong());
            assertTrue(call(member, "kv/range", "{\"key\":\"aw==\",\"revision\":2}")
                    .toString()
                    .contains("compacted"));
            assertTrue(call(member, "kv/put", "{\"key\":\"aw==\"}").has("header"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void separateWal_memberStartsOnlyWithTheNewOne(boolean staysSeparate) throws Exception {
        var oldWal = directory.resolve("old-disk/wal");
        var newWal = staysSeparate ? directory.resolve("new-disk/wal") : salvaged.resolve("member/wal");
        var flags = flags(old, "auto");
        flags.put("wal-dir", oldWal.toString());
        try (var member = Actd.start(flags)) {
            call(member, "kv/put", "{\"key\":\"aw==\"}");
        }
        assertRefused("add --wal-dir", salvage());
        var result = staysSeparate
                ? salvage("--wal-dir=" + oldWal, "--output-wal-dir=" + newWal)
                : salvage("--wal-dir=" + oldWal);
        assertEquals(0, result.exitCode, result.err);

        flags.put("data-dir", salvaged.toString());
        var refusal = assertThrows(Exception.class, () -> Actd.start(flags).close());
        assertTrue(refusal.toString().contains("does not belong to the restored directory"), refusal::toString);

        flags.put("wal-dir", newWal.toString());
        try (var member = Actd.start(flags)) {
            var range = call(member, "kv/range", "{\"key\":\"aw==\"}");
            assertEquals(1, range.at("/kvs/0/version").asLong());
        }
    }

    @Test
    void damagedValue_losesItsKeyAndNotOnlyItsLastRevision() throws Exception {
        copyFixture("auto");
        try (var state = open(old)) {
            state.view().maintenance().markCorrupt("a wrong checksum");
        }
        damage(STORE + "blobs", "k10 of round 2", 1);
        damage(STORE + "blobs", "k20 of round 1", 1); // overwritten since
        assertSalvaged(salvage(), "lost k10");
    }

    @Test
    void flippedBitWithoutCheckpoint_isStillNamed() throws Exception {
        copyFixture("auto");
        ENVIRONMENT.disk().delete(old.resolve(STORE + "checkpoint"));
        damage(STORE + "blobs", "k10 of round 2", 1);
        assertEquals(List.of("{\"state\":\"lost\",\"key\":\"azEw\"}"), salvage("-w", "json").keys);
    }

    @ParameterizedTest
    @CsvSource({"blobs,k10 of round 2", "revisions,k101 of round 1"})
    void lossThatCannotBeNamed_needsAllowStale(String files, String value) throws Exception {
        copyFixture("auto");
        ENVIRONMENT.disk().delete(old.resolve(STORE + "checkpoint"));
        damage(STORE + files, value, 0xff);
        assertRefused("--allow-stale", salvage());
        var result = salvage("--allow-stale");
        assertEquals(0, result.exitCode, result.err);
        assertTrue(result.err.contains("have an older value"), result.err);
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "rocksdb"})
    void damagedTableBlock_losesOnlyItsKeys(String engine) throws Exception {
        copyFixture(engine);
        damage(STORE + "revisions", "k101 of round 1", 1);
        var result = salvage();
        assertTrue(result.keys.contains("lost k101") && result.keys.size() < 40, result.toString());
        assertMatchesModel(result, true);
    }

    @Test
    void tablesFollowedByZerosWithoutAManifest_loseNothing() throws Exception {
        copyFixture("auto");
        var revisions = old.resolve(STORE + "revisions");
        assumeTrue(StorageEngine.of(revisions).orElseThrow() == StorageEngine.LEVELDB, "only it extends its tables");
        for (var manifest : DamagedFiles.list(revisions, "MANIFEST.*")) Files.delete(manifest);
        for (var table : DamagedFiles.list(revisions, ".*\\.sst")) {
            Files.write(table, new byte[5000], StandardOpenOption.APPEND);
        }
        assertSalvaged(salvage());
    }

    @Test
    void entriesThatNeedNoLostValue_areApplied() throws Exception {
        copyFixture("auto");
        var versionIsThree = Compare.newBuilder()
                .setKey(bytes("k10"))
                .setTarget(Compare.CompareTarget.VERSION)
                .setVersion(3);
        var touch = PutRequest.newBuilder().setKey(bytes("k20")).setIgnoreValue(true);
        append(old, List.of(putIf(versionIsThree, "k10"), asRoot().setPut(touch)));
        damage(STORE + "blobs", "k10 of round 2", 1);
        damage(STORE + "blobs", "k20 of round 2", 1);
        assertSalvaged(salvage(), "lost k20");
    }

    @Test
    void comparisonWithLostValue_makesConditionalWritesUncertain() throws Exception {
        copyFixture("auto");
        var lostValue = Compare.newBuilder()
                .setKey(bytes("k10"))
                .setTarget(Compare.CompareTarget.VALUE)
                .setValue(bytes(model.getOrDefault("k10", "")));
        var exists = Compare.newBuilder().setKey(bytes("a")).setVersion(1);
        append(old, List.of(putIf(lostValue, "a"), putIf(exists, "b"), putIf(exists, "c"), put("c", "certain")));
        damage(STORE + "blobs", "k10 of round 2", 1);
        assertSalvaged(salvage(), "lost k10", "uncertain a", "uncertain b");
    }

    @Test
    void undo_isSkippedOnlyIfItNeedsALostValue() throws Exception {
        copyFixture("auto");
        long revision;
        try (var state = open(old)) {
            revision = state.view().appliedRevision();
        }
        var undo = UndoRequest.newBuilder().setToRevision(revision).setUnchangedSince(revision + 3);
        append(
                old,
                List.of(
                        put("k1", "wrong"),
                        put("k10", "wrong"),
                        asRoot().setUndo(undo.setKey(bytes("k1"))),
                        asRoot().setUndo(undo.setKey(bytes("k10")))));
        model.putAll(WRITTEN);
        damage(STORE + "blobs", "k10 of round 2", 1);
        assertSalvaged(salvage(), "uncertain k10");
    }

    @Test
    void damagedEntryThatIsApplied_losesNothing() throws Exception {
        copyFixture("auto");
        damage("member/wal", "k10 of round 2", 1);
        assertSalvaged(salvage());
    }

    @Test
    void damagedEntryThatIsNotApplied_needsAllowStale() throws Exception {
        copyFixture("auto");
        append(old, List.of(put("a", "will be damaged"), put("b", "is kept")));
        damage("member/wal", "will be damaged", 1);
        model.remove("a");
        assertRefused("--allow-stale", salvage());
        assertSalvaged(salvage("--allow-stale"));
    }

    @Test
    void overwrittenEntry_isNotApplied() throws Exception {
        copyFixture("auto");
        append(old, List.of(put("a", "never committed")));
        model.remove("a");
        try (var wal = Wal.open(ENVIRONMENT, old.resolve("member/wal"), WalOptions.DEFAULTS)) {
            var state = wal.recovered().hardState();
            var noOp =
                    new Entry(state.currentTerm() + 1, wal.recovered().lastIndex(), Entry.Type.NORMAL, Payload.EMPTY);
            wal.append(new WalBatch(List.of(noOp), new HardState(noOp.term(), 0, state.commitIndex()), null, true));
        }
        assertSalvaged(salvage());
    }

    @Test
    void lostUsers_needKeysOnly() throws Exception {
        copyFixture("auto");
        for (var table : DamagedFiles.list(old.resolve(STORE), ".*\\.sst")) Files.delete(table);
        assertRefused("--keys-only", salvage());
        assertRefused("--name", salvage("--keys-only"));
        var result = salvageKeysOnly();
        assertTrue(result.err.contains("Authentication is turned off"), result.err);
        assertEquals(
                List.of("uncertain tail"),
                result.keys.stream()
                        .filter(line -> model.containsKey(line.substring(line.indexOf(' ') + 1)))
                        .toList());
        assertMatchesModel(result, false);
    }

    @Test
    void unsuitableDirectories_areRefused() throws Exception {
        copyFixture("auto");
        assertRefused("would modify", run(old, old.resolve("new")));
        assertRefused("is not empty", run(old, fixtures));
        assertRefused("not an actd data directory", run(directory.resolve("none"), salvaged));
        var part = Files.move(old, directory.resolve("other.part"));
        assertRefused("would modify", run(part, directory.resolve("other")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"auto", "rocksdb"})
    void anyDamageOfAnyFile_isSalvagedOrReported(String engine) throws Exception {
        var random = new Random(Long.getLong("actd.seed", 1));
        copyFixture(engine);
        var files = files(old).stream()
                .filter(file -> file.toFile().length() > 0
                        && !file.getFileName().toString().matches("LOG.*|.*\\.tmp"))
                .toList();
        // At the small size, the second engine skips the files that are the same for both.
        var names = engine.equals("auto") ? ".*" : TestSize.of("\\d+\\.(sst|log)|MANIFEST.*|CURRENT", ".*");
        var damages = List.of(Damage.values());
        for (var file : files) {
            if (!file.getFileName().toString().matches(names)) continue;
            // At the small size, the files get the kinds of damage in turn.
            var next = damages.get(files.indexOf(file) % damages.size());
            for (var damage : TestSize.of(List.of(next), damages)) {
                var original = Files.readAllBytes(file);
                damage.apply(file, random);
                assertAll(
                        damage + " " + file,
                        () -> assertOutcome(old.relativize(file).toString()));
                ENVIRONMENT.disk().delete(salvaged);
                ENVIRONMENT.disk().delete(file);
                Files.write(file, original);
            }
        }
    }

    @Test
    void revisionHasJumped_lostRevisionsAreNoDamage() throws Exception {
        copyFixture("rocksdb");
        var flags = flags(old, "rocksdb");
        flags.put("force-new-cluster", "true");
        Actd.start(flags).close();
        ENVIRONMENT.disk().delete(old.resolve(STORE + "checkpoint"));
        assertSalvaged(salvage());
    }

    private void assertOutcome(String damagedFile) throws IOException {
        var result = salvage();
        if (damagedFile.endsWith(".wal") && result.err.contains("the WAL")) {
            if (result.exitCode != 0) result = salvage("--allow-stale");
            assertMatchesModel(new Result(result.exitCode, List.of("uncertain tail"), result.err), true);
        } else if (damagedFile.matches(STORE + "(\\d+\\.(sst|log)|MANIFEST.*)") && result.exitCode != 0) {
            assertRefused("--keys-only", result);
            assertMatchesModel(salvageKeysOnly(), false);
        } else if (damagedFile.matches(".*(\\.blob|revisions/\\d+\\.(sst|log))")) {
            assertMatchesModel(result, true);
        } else {
            assertSalvaged(result);
        }
    }

    /**
     * Provides a member with tables, logs, blobs, a compaction, a lease, a user and an unapplied entry, whose WAL lacks
     * its first entry.
     */
    private void copyFixture(String engine) throws Exception {
        var fixture = fixtures.resolve(engine);
        synchronized (SalvageTest.class) {
            if (!Files.exists(fixture)) createFixture(fixture, engine);
        }
        model.putAll(WRITTEN);
        for (var file : files(fixture)) {
            var copy = old.resolve(fixture.relativize(file));
            Files.createDirectories(copy.getParent());
            Files.copy(file, copy);
        }
    }

    private void createFixture(Path fixture, String engine) throws Exception {
        Actd.start(flags(directory.resolve("empty"), engine)).close();
        assertEquals(0, run(directory.resolve("empty"), fixture, "--bump-revision", "1").exitCode);
        for (int round = 0; round < 3; round++) {
            append(fixture, commands(round));
            try (var member = Actd.start(flags(fixture, engine))) {
                if (round == 1) {
                    assertTrue(call(member, "kv/compaction", "{\"revision\":400,\"physical\":true}")
                            .has("header"));
                }
            }
        }
        append(fixture, List.of(put("tail", "only in the WAL")));
        try (var segment = ENVIRONMENT
                .disk()
                .open(DamagedWal.segments(fixture.resolve("member/wal")).getLast())) {
            segment.truncate(256 << 10); // most of the unused space, to save time
        }
        WRITTEN.putAll(model);
    }

    private List<InternalRaftRequest.Builder> commands(int round) {
        var commands = new ArrayList<InternalRaftRequest.Builder>();
        for (int i = 0; i < 300 - 100 * round; i++) {
            var key = "k" + i;
            commands.add(put(key, key + " of round " + round + ".".repeat(i % 10 == 0 ? 300 : 100)));
            if (i % 7 != 0) continue;
            commands.add(asRoot().setDeleteRange(DeleteRangeRequest.newBuilder().setKey(bytes(key))));
            model.remove(key);
        }
        if (round < 2) return commands;
        commands.add(
                asRoot().setLeaseGrant(LeaseGrantRequest.newBuilder().setID(7).setTTL(9999)));
        commands.add(
                put("leased", "v").mergePut(PutRequest.newBuilder().setLease(7).build()));
        commands.add(asRoot().setAuthUserAdd(AuthUserAddRequest.newBuilder()
                .setName("root")
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))));
        commands.add(asRoot().setAuthUserGrantRole(
                        AuthUserGrantRoleRequest.newBuilder().setUser("root").setRole("root")));
        commands.add(asRoot().setAuthEnable(AuthEnableRequest.getDefaultInstance()));
        return commands;
    }

    private static InternalRaftRequest.Builder asRoot() {
        return InternalRaftRequest.newBuilder()
                .setHeader(CommandPayload.internalHeader(1).setUsername("root").setAuthRevision(100));
    }

    private InternalRaftRequest.Builder put(String key, String value) {
        model.put(key, value);
        return asRoot().setPut(PutRequest.newBuilder().setKey(bytes(key)).setValue(bytes(value)));
    }

    private InternalRaftRequest.Builder putIf(Compare.Builder condition, String key) {
        return asRoot().setTxn(TxnRequest.newBuilder()
                .addCompare(condition)
                .addSuccess(
                        RequestOp.newBuilder().setRequestPut(put(key, "then").getPut())));
    }

    /** Leaves entries as a member does that is killed before it has saved their commit index. */
    private static void append(Path dataDir, List<InternalRaftRequest.Builder> commands) {
        try (var wal = Wal.open(ENVIRONMENT, dataDir.resolve("member/wal"), WalOptions.DEFAULTS)) {
            var log = wal.recovered();
            var entries = new ArrayList<Entry>();
            for (var command : commands) {
                entries.add(new Entry(
                        log.hardState().currentTerm(),
                        log.lastIndex() + entries.size() + 1,
                        Entry.Type.NORMAL,
                        CommandPayload.of(command.build())));
            }
            wal.append(new WalBatch(entries, null, null, true));
        }
    }

    private void damage(String subdirectory, String text, int bits) throws IOException {
        for (var file : files(old.resolve(subdirectory))) {
            var bytes = Files.readAllBytes(file);
            int at = Bytes.indexOf(bytes, bytes(text).toByteArray());
            if (at < 0) continue;
            bytes[at] ^= (byte) bits;
            Files.write(file, bytes);
            return;
        }
        fail("no file has " + text);
    }

    private void assertSalvaged(Result result, String... keys) {
        assertEquals(List.of(keys), result.keys, result.err);
        assertMatchesModel(result, true);
    }

    private void assertMatchesModel(Result result, boolean authEnabled) {
        assertEquals(0, result.exitCode, result.err);
        var expected = new TreeMap<>(model);
        var actual = new TreeMap<String, String>();
        try (var state = open(salvaged)) {
            for (var keys = state.view()
                            .store()
                            .index()
                            .keys(KeyRange.of(bytes("a"), bytes("z")))
                            .ascending();
                    keys.next(); ) {
                var kv = state.view().store().get(ByteString.copyFrom(keys.key()));
                if (kv != null) {
                    actual.put(kv.getKey().toStringUtf8(), kv.getValue().toStringUtf8());
                }
            }
            assertEquals(authEnabled, state.view().auth().enabled());
            assertNotNull(state.view().leases().find(7));
            assertFalse(state.view().isCorrupt());
        }
        for (var line : result.keys) {
            var key = line.substring(line.indexOf(' ') + 1);
            if (line.startsWith("lost")) assertTrue(expected.containsKey(key), line);
            else actual.remove(key);
            expected.remove(key);
        }
        assertEquals("equal", Maps.difference(expected, actual).toString());
    }

    private void assertRefused(String text, Result result) {
        assertEquals(1, result.exitCode, result.err);
        assertTrue(result.err.contains(text), result.err);
        assertFalse(Files.exists(salvaged) || Files.exists(DataDirBuilder.tempPath(salvaged)));
    }

    private Result salvageKeysOnly() throws IOException {
        return salvage("--keys-only", "--name", "m", "--initial-advertise-peer-urls", "http://127.0.0.1:2380");
    }

    private Result salvage(String... flags) throws IOException {
        var before = checksums();
        var result = run(old, salvaged, flags);
        assertEquals(before, checksums());
        return result;
    }

    private Map<Path, HashCode> checksums() throws IOException {
        var checksums = new TreeMap<Path, HashCode>();
        for (var file : files(old)) {
            checksums.put(file, MoreFiles.asByteSource(file).hash(Hashing.crc32()));
        }
        return checksums;
    }

    private static Result run(Path from, Path to, String... flags) {
        var out = new StringWriter();
        var err = new StringWriter();
        var line = new CommandLine(new Actdutl()).setOut(new PrintWriter(out)).setErr(new PrintWriter(err));
        var args = Stream.concat(Stream.of("salvage", "--data-dir=" + from, "--output-dir=" + to), Stream.of(flags));
        int exitCode = CommandRunner.run(line, args.toArray(String[]::new));
        return new Result(exitCode, out.toString().lines().toList(), err.toString());
    }

    private static List<Path> files(Path root) throws IOException {
        try (var paths = Files.walk(root)) {
            return paths.filter(Files::isRegularFile).sorted().toList();
        }
    }

    private static StateMachine open(Path dataDir) {
        return OfflineState.open(new BufferedBackend(
                BackendFactory.NATIVE.open(dataDir.resolve(STORE), ENVIRONMENT), ENVIRONMENT.failpoints()));
    }

    private static Map<String, String> flags(Path dataDir, String engine) {
        var flags = MemberFlags.of("m", dataDir, "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        flags.put("backend", engine);
        return flags;
    }

    private static JsonNode call(Actd member, String path, String json) throws Exception {
        try (var http = HttpClient.newHttpClient()) {
            var request = HttpRequest.newBuilder(URI.create(member.clientUrls().getFirst() + "/v3/" + path))
                    .POST(BodyPublishers.ofString(json));
            return new ObjectMapper()
                    .readTree(
                            http.send(request.build(), BodyHandlers.ofString()).body());
        }
    }

    private static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }
}
