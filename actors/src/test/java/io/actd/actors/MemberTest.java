package io.actd.actors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.ReadTask;
import io.actd.actors.maintenance.NoSpaceAlarm;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberConfigBuilder;
import io.actd.actors.member.MemberDependencies;
import io.actd.actors.member.MemberExtensions;
import io.actd.actors.member.MemberReports;
import io.actd.actors.member.StorageSettings;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.supervision.ActorFailedException;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.persistence.testkit.SimulatedDisk.Operation;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestHeader;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.snapshot.SnapshotEncoder;
import io.actd.statemachine.testkit.Operations;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** One member with its real actors, on real files. */
class MemberTest {
    @TempDir
    Path dir;

    private final Failpoints failpoints = new Failpoints();
    private Disk disk = new SystemDisk();
    private long diskReserveBytes;
    private Duration flushInterval = Duration.ofMillis(100);
    private final List<ActorSystem<?>> systems = new ArrayList<>();

    @AfterEach
    void terminate() throws Exception {
        for (var system : systems) {
            system.terminate();
            system.getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
        }
    }

    private record Running(ActorSystem<io.actd.actors.Member.Command> system, MemberApi api, MemberReports reports) {}

    private Running start(StorageSettings storage) throws Exception {
        var self = Member.newBuilder()
                .setID(0x2e1259d415f2a040L)
                .setName("m1")
                .addPeerURLs("http://127.0.0.1:23800")
                .addClientURLs("http://127.0.0.1:23790")
                .build();
        var config = new MemberConfigBuilder(self, 0x48276a8f75b6a87L, dir)
                .snapshotCount(1000)
                .catchupEntries(500)
                .diskReserveBytes(diskReserveBytes)
                .flushInterval(flushInterval)
                .build();
        var environment = new Environment(Clock.system(), disk, new Random(7), failpoints);
        var reports = new MemberReports();
        var system = ActorSystem.create(
                io.actd.actors.Member.create(
                        config,
                        new MemberDependencies(
                                environment,
                                storage,
                                (guardian, identity, listener) -> new NoPeers(),
                                MemberMetrics.NONE,
                                MemberExtensions.NONE),
                        null,
                        reports),
                "actd");
        systems.add(system);
        return new Running(system, reports.ready.get(30, TimeUnit.SECONDS), reports);
    }

    private static void stop(Running running) throws Exception {
        running.system().tell(new io.actd.actors.Member.Stop());
        running.system().getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    private static CompletableFuture<Outcome> propose(MemberApi api, InternalRaftRequest.Builder request) {
        var result = new CompletableFuture<Outcome>();
        request.setHeader(RequestHeader.newBuilder().setID(api.nextRequestId()));
        api.propose(CommandPayload.of(request.build()), result::complete);
        return result;
    }

    private static CompletableFuture<Outcome> put(MemberApi api, String key, String value) {
        return propose(
                api,
                InternalRaftRequest.newBuilder()
                        .setPut(PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .setValue(ByteString.copyFromUtf8(value))));
    }

    private static CompletableFuture<Outcome> delete(MemberApi api, String key) {
        return propose(
                api,
                InternalRaftRequest.newBuilder()
                        .setDeleteRange(DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key))));
    }

    private static CompletableFuture<Outcome> disarm(MemberApi api) {
        return propose(
                api,
                InternalRaftRequest.newBuilder()
                        .setAlarm(AlarmRequest.newBuilder()
                                .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                                .setMemberID(api.memberId())
                                .setAlarm(AlarmType.NOSPACE)));
    }

    private static void ok(CompletableFuture<Outcome> response) throws Exception {
        assertInstanceOf(Outcome.Success.class, response.get(60, TimeUnit.SECONDS));
    }

    private static void awaitAlarm(MemberApi api, boolean raised) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        while (NoSpaceAlarm.isRaised(api) != raised) {
            assertTrue(System.nanoTime() - deadline < 0, "waited in vain for the alarm");
            TimeUnit.MILLISECONDS.sleep(5);
        }
    }

    private static RangeResponse get(MemberApi api, String key) throws Exception {
        var result = new CompletableFuture<Outcome>();
        api.linearizableRead(new ReadTask() {
            @Override
            public void run() {
                result.complete(Operations.read(
                        api.state(),
                        new Range(RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8(key))
                                .build())));
            }

            @Override
            public void reject(EtcdError error) {
                result.complete(Outcome.failure(error));
            }
        });
        var ok = assertInstanceOf(Outcome.Success.class, result.get(60, TimeUnit.SECONDS));
        return (RangeResponse) ok.response();
    }

    @Test
    void restartAfterPut_keepsValueRevisionAndTerm() throws Exception {
        var first = start(StorageSettings.DEFAULT);
        var ok = assertInstanceOf(
                Outcome.Success.class, put(first.api(), "foo", "bar").get(60, TimeUnit.SECONDS));
        assertEquals(2, ((PutResponse) ok.response()).getHeader().getRevision()); // spec R-1
        assertEquals("bar", get(first.api(), "foo").getKvs(0).getValue().toStringUtf8());
        long term = first.api().status().term();
        stop(first);

        var second = start(StorageSettings.DEFAULT);
        var found = get(second.api(), "foo");
        assertEquals("bar", found.getKvs(0).getValue().toStringUtf8());
        assertEquals(2, found.getHeader().getRevision()); // spec R-9
        assertTrue(second.api().status().term() > term);
        assertEquals("m1", second.api().state().members().all().getFirst().getName()); // spec M-2
        stop(second);
    }

    @Test
    void snapshotsAndCompactions_doNotWaitForTheFlushInterval() throws Exception {
        flushInterval = Duration.ofDays(1);
        var api = start(StorageSettings.DEFAULT).api();
        put(api, "k", "1").get(60, TimeUnit.SECONDS);
        var flushed = new CompletableFuture<Void>();
        api.afterFlush().thenRun(() -> flushed.complete(null));
        flushed.get(60, TimeUnit.SECONDS);

        put(api, "k", "2").get(60, TimeUnit.SECONDS);
        var compaction = InternalRaftRequest.newBuilder()
                .setCompaction(CompactionRequest.newBuilder().setRevision(3));
        var compacted = new CompletableFuture<Void>();
        api.propose(api.internalCommand(compaction), outcome -> api.afterCompaction()
                .thenRun(() -> compacted.complete(null)));
        compacted.get(60, TimeUnit.SECONDS);
        assertEquals(1, api.state().store().space().recordCount());
    }

    @Test
    void unflushedDataIsLost_isReplayedFromWal() throws Exception {
        var memory = new MemoryBackend();
        var storage = StorageSettings.DEFAULT.withEngine((directory, environment) -> memory);
        var first = start(storage);
        var responses = new ArrayList<CompletableFuture<Outcome>>();
        for (int i = 0; i < 5000; i++) responses.add(put(first.api(), "k" + i % 100, "v" + i));
        for (var response : responses) assertInstanceOf(Outcome.Success.class, response.get(60, TimeUnit.SECONDS));
        long revision = first.api().state().store().revision();
        first.system().terminate();
        first.system().getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
        memory.crash();

        var second = start(storage);
        assertEquals(revision, second.api().state().store().revision());
        assertEquals("v4999", get(second.api(), "k99").getKvs(0).getValue().toStringUtf8());
        stop(second);
    }

    @Test
    void walWriteFails_memberExitsAndFailsRequests() throws Exception {
        var running = start(StorageSettings.DEFAULT);
        failpoints.arm("wal-after-write-before-sync", name -> {
            throw new java.io.UncheckedIOException(new java.io.IOException("injected"));
        });
        var failure = assertInstanceOf(
                Outcome.Failure.class, put(running.api(), "foo", "bar").get(60, TimeUnit.SECONDS));
        assertEquals(EtcdError.STOPPED, failure.error());
        running.system().getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }

    @Test
    void memberHasStopped_waitsForItsStoreFailAsStopped() throws Exception {
        var running = start(StorageSettings.DEFAULT);
        stop(running);
        for (var wait : List.of(running.api().afterCompaction(), running.api().afterFlush())) {
            var failure = assertThrows(ExecutionException.class, wait.toCompletableFuture()::get);
            assertEquals(
                    EtcdError.STOPPED,
                    assertInstanceOf(RequestException.class, failure.getCause()).error());
        }
    }

    @Test
    void diskNearlyFull_rejectsWritesUntilThereIsSpace() throws Exception { // spec MT-7; track record D20
        var small = new SimulatedDisk();
        disk = small;
        diskReserveBytes = 1 << 20;
        var engine = new MemoryBackend();
        var running =
                start(new StorageSettings((directory, environment) -> engine, 64 << 10, SnapshotEncoder.CHUNK_BYTES));
        var api = running.api();
        ok(put(api, "foo", "bar"));
        ok(put(api, "baz", "bar"));

        small.limitTo(1 << 20);
        awaitAlarm(api, true);
        assertEquals(
                Outcome.failure(EtcdError.NO_SPACE), put(api, "foo", "more").get(60, TimeUnit.SECONDS));
        assertEquals("bar", get(api, "foo").getKvs(0).getValue().toStringUtf8());
        ok(delete(api, "foo"));
        ok(disarm(api));
        awaitAlarm(api, true); // too early

        small.limitTo(256 << 20);
        awaitAlarm(api, false);
        ok(put(api, "foo", "more"));
        stop(running);
    }

    @Test
    void noSpaceForFlush_memberExitsWithoutLosingWrites() throws Exception { // track record D20
        var small = new SimulatedDisk();
        disk = small;
        Files.createDirectories(dir.resolve("member").resolve("snap")); // LevelDB uses the real disk
        var opened = new ArrayList<Backend>();
        var storage = new StorageSettings(
                (directory, environment) -> {
                    opened.add(BackendFactory.NATIVE.open(directory, environment));
                    return opened.getLast();
                },
                64 << 10,
                SnapshotEncoder.CHUNK_BYTES);
        var running = start(storage);
        ok(put(running.api(), "foo", "bar"));
        small.limitTo(0);
        ok(put(running.api(), "foo", "still in the log"));
        var cause = running.reports().exited.get(60, TimeUnit.SECONDS).cause();
        assertFalse(assertInstanceOf(ActorFailedException.class, cause).allowsReopening());
        running.system().getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);

        opened.getLast().close(); // as if its process had exited
        small.closeAll();
        small.limitTo(Long.MAX_VALUE);
        var retryable = start(storage);
        assertEquals(
                "still in the log",
                get(retryable.api(), "foo").getKvs(0).getValue().toStringUtf8());
        stop(retryable);
    }

    @ParameterizedTest
    @EnumSource(names = {"WRITE", "SYNC"})
    void noSpaceForWal_memberExitsWithTheReasonAndKeepsAcknowledgedWrites(Operation failing) throws Exception {
        var full = new SimulatedDisk();
        disk = full;
        var engine = new MemoryBackend();
        var storage = new StorageSettings((directory, environment) -> engine, 64 << 10, SnapshotEncoder.CHUNK_BYTES);
        flushInterval = Duration.ofDays(1); // so only the WAL has the writes
        var running = start(storage);
        for (int i = 1; i <= 20; i++) ok(put(running.api(), "acknowledged", "v" + i));

        full.onEveryOperation((operation, path) -> {
            if (operation == failing && path.toString().endsWith(".wal")) throw new IOException(SimulatedDisk.FULL);
        });
        assertEquals(
                Outcome.failure(EtcdError.STOPPED),
                put(running.api(), "failed", "v").get(60, TimeUnit.SECONDS));
        var cause = running.reports().exited.get(60, TimeUnit.SECONDS).cause();
        assertFalse(assertInstanceOf(ActorFailedException.class, cause).allowsReopening());
        assertEquals(SimulatedDisk.FULL, Throwables.getRootCause(cause).getMessage());
        running.system().getWhenTerminated().toCompletableFuture().get(60, TimeUnit.SECONDS);

        full.onEveryOperation((operation, path) -> {});
        full.crash(new Random(1));
        engine.crash();
        var restarted = start(storage);
        var kept = get(restarted.api(), "acknowledged").getKvs(0);
        assertEquals("v20", kept.getValue().toStringUtf8());
        assertEquals(20, kept.getVersion());
        ok(put(restarted.api(), "later", "v"));
        stop(restarted);
    }

    private static final class NoPeers implements PeerTransport {
        @Override
        public void send(PeerMessage message) {}

        @Override
        public void members(Collection<PeerAddress> members) {}

        @Override
        public void introduce(PeerAddress member) {}
    }

    @Test
    void lastFlushFails_theWalIsStillUnlocked() throws Exception {
        flushInterval = Duration.ofHours(1);
        var running = start(StorageSettings.DEFAULT);
        ok(put(running.api(), "a", "1"));
        failpoints.arm("backend-before-flush", name -> {
            throw new UncheckedIOException(new IOException("No space left on device"));
        });
        stop(running);
        failpoints.disarm("backend-before-flush");

        assertEquals(1, get(start(StorageSettings.DEFAULT).api(), "a").getCount());
    }
}
