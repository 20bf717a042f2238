package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.node.Actd;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.wal.Wal;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.Etcd;
import io.actd.testkit.LogLines;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.OldEtcd;
import io.actd.testkit.Ports;
import io.grpc.netty.NettyChannelBuilder;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Starts members on directories that the real {@code etcdutl snapshot restore} has created. */
class EtcdDataDirConverterTest {
    private static final Path SNAPSHOT = Path.of("../cli/src/test/resources/io/actd/cli/actdutl/etcd-3.7.1.db.gz");
    private static final long SNAPSHOT_REVISION = 6;

    private final SystemDisk disk = new SystemDisk();

    @TempDir
    Path dir;

    @BeforeEach
    void unpack() throws Exception {
        try (var in = new GZIPInputStream(Files.newInputStream(SNAPSHOT))) {
            Files.copy(in, dir.resolve("snapshot.db"));
        }
    }

    private Map<String, String> member(String name) {
        return MemberFlags.of(name, dir.resolve(name), "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
    }

    private void restore(Map<String, String> flags, String... more) throws Exception {
        var command = new ArrayList<>(List.of(Etcd.binary("etcdutl"), "snapshot", "restore", dir + "/snapshot.db"));
        for (var flag : List.of("name", "data-dir", "wal-dir", "initial-cluster", "initial-advertise-peer-urls")) {
            if (flags.containsKey(flag)) command.add("--" + flag + "=" + flags.get(flag));
        }
        command.addAll(List.of(more));
        var process = new ProcessBuilder(command).redirectErrorStream(true).start();
        var output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), output);
    }

    /** Returns the new revision. */
    private static long put(Actd member) {
        var channel = NettyChannelBuilder.forTarget(
                        URI.create(member.clientUrls().getFirst()).getAuthority())
                .usePlaintext()
                .build();
        try {
            return KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .put(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("k"))
                            .build())
                    .getHeader()
                    .getRevision();
        } finally {
            channel.shutdownNow();
        }
    }

    private static long startAndPut(Map<String, String> flags) throws StartupException {
        try (var member = Actd.start(flags)) {
            return put(member);
        }
    }

    private static void crashAt(String failpoint, Map<String, String> flags) {
        var failpoints = new Failpoints();
        failpoints.arm(failpoint, name -> {
            throw new IllegalStateException(name);
        });
        var crash = assertThrows(
                IllegalStateException.class,
                () -> Node.start(NodeConfig.parse(flags), failpoints, (exit, reason) -> {}));
        assertEquals(failpoint, crash.getMessage());
    }

    @Test
    @Tag("slow")
    void restoredDirectory_isConvertedOnceAndKept() throws Exception {
        var flags = member("m1");
        flags.put("backend", "rocksdb");
        restore(flags, "--bump-revision=1000", "--mark-compacted");
        var original = Files.readAllBytes(dir.resolve("m1/member/snap/db"));
        assertEquals(SNAPSHOT_REVISION + 1001, startAndPut(flags));
        assertEquals(SNAPSHOT_REVISION + 1002, startAndPut(flags));
        assertArrayEquals(original, Files.readAllBytes(dir.resolve("m1/member.etcd/snap/db")));
    }

    @Test
    @Tag("slow")
    void sameSnapshotRestoredAgain_termExceedsThatOfTheFirstRestore() throws Exception {
        long seen = 0;
        for (var name : List.of("first", "second")) {
            var flags = member(name);
            restore(flags);
            startAndPut(flags);
            long term = Wal.read(disk, dir.resolve(name + "/member/wal"))
                    .hardState()
                    .currentTerm();
            assertTrue(term > seen, term + " follows " + seen);
            seen = term;
        }
    }

    @Test
    @Tag("slow")
    void slowConversion_isAliveAndReportsItsProgress() throws Exception {
        var flags = member("m1");
        var metrics = "http://127.0.0.1:" + Ports.free();
        flags.put("listen-metrics-urls", metrics);
        restore(flags);
        var responses = new ArrayList<HttpResponse<String>>();
        var failpoints = new Failpoints();
        failpoints.arm("convert-before-complete", name -> {
            for (var path : List.of("/livez", "/readyz")) responses.add(ReadinessTest.get(metrics + path));
            throw new IllegalStateException(name);
        });
        assertThrows(
                IllegalStateException.class, () -> Node.start(NodeConfig.parse(flags), failpoints, new SlowHost()));
        assertEquals(200, responses.getFirst().statusCode());
        assertEquals(503, responses.getLast().statusCode());
        var reason = responses.getLast().body();
        assertTrue(reason.matches("(?s).*converting the data directory: .* %, .* left.*"), reason);
    }

    /** A host on which ten seconds pass between any two looks at the clock. */
    private static final class SlowHost implements HostProcess, Clock {
        private final AtomicLong nanos = new AtomicLong();

        @Override
        public Clock clock() {
            return this;
        }

        @Override
        public long nanoTime() {
            return nanos.addAndGet(TimeUnit.SECONDS.toNanos(10));
        }

        @Override
        public long epochMillis() {
            return Clock.system().epochMillis();
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            Clock.system().schedule(delay, task);
        }

        @Override
        public void onExit(NodeExit exit, String reason) {}
    }

    /** etcd#20967: the store still lists the member that saved the snapshot, which has three puts. */
    @Test
    void directoryRestoredByEtcdctl34_servesAlone() throws Exception {
        OldEtcd.unpack("3.4-restored-unused", dir.resolve("m4"));
        assertEquals(5, startAndPut(member("m4")));
    }

    @Test
    @Tag("slow")
    void threeRestoredDirectories_formOneCluster() throws Exception {
        var all = List.of(member("m1"), member("m2"), member("m3"));
        var cluster = String.join(
                ",", all.stream().map(flags -> flags.get("initial-cluster")).toList());
        var starts = new ArrayList<Callable<Actd>>();
        for (var flags : all) {
            flags.put("initial-cluster", cluster);
            restore(flags);
            starts.add(() -> Actd.start(flags));
        }
        try (var pool = Executors.newCachedThreadPool()) {
            var started = pool.invokeAll(starts, 60, TimeUnit.SECONDS);
            try (var first = started.get(0).get();
                    var second = started.get(1).get();
                    var third = started.get(2).get()) {
                assertEquals(SNAPSHOT_REVISION + 1, put(first));
                assertEquals(SNAPSHOT_REVISION + 2, put(second));
                assertEquals(SNAPSHOT_REVISION + 3, put(third));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void crashAfterEachStep_nextStartFinishesTheConversion(boolean separateWal) throws Exception {
        var flags = member("m1");
        if (separateWal) flags.put("wal-dir", dir.resolve("log/wal").toString());
        restore(flags);
        crashAt("convert-before-complete", flags);
        crashAt("convert-before-original-renamed", flags);
        crashAt("convert-after-original-renamed", flags);
        crashAt("convert-before-last-rename", flags);
        assertEquals(SNAPSHOT_REVISION + 1, startAndPut(flags));
        assertEquals(List.of("member", "member.etcd"), disk.list(dir.resolve("m1")));
        assertTrue(Wal.exists(disk, dir.resolve(separateWal ? "log/wal.etcd" : "m1/member.etcd/wal")));
    }

    @Test
    @Tag("slow")
    void sameClusterRestoredWithOtherData_isAnotherIncarnation() throws Exception {
        var flags = member("m1");
        assertNotEquals(
                convertedIncarnation(flags), convertedIncarnation(flags, "--bump-revision=1", "--mark-compacted"));
    }

    private long convertedIncarnation(Map<String, String> flags, String... more) throws Exception {
        disk.delete(dir.resolve("m1"));
        restore(flags, more);
        crashAt("convert-before-last-rename", flags);
        return DiskIdentity.read(disk, dir.resolve("m1/member.new/wal"))
                .incarnation()
                .id();
    }

    @Test
    @Tag("slow")
    void directoryOnWhichEtcdHasRun_isRejected() throws Exception {
        var flags = member("m1");
        restore(flags);
        var command = new ArrayList<>(List.of(Etcd.binary("etcd"), "--log-outputs=" + dir.resolve("log")));
        command.addAll(MemberFlags.arguments(flags));
        var etcd = new ProcessBuilder(command).start();
        try {
            LogLines.of(dir.resolve("log")).await("ready to serve client requests", Duration.ofSeconds(60));
        } finally {
            etcd.destroyForcibly().waitFor();
        }
        var rejected = assertThrows(StartupException.class, () -> Actd.start(flags));
        assertTrue(rejected.getMessage().contains("actdutl import"), rejected.getMessage());
        assertEquals(List.of("member"), disk.list(dir.resolve("m1")));
    }
}
