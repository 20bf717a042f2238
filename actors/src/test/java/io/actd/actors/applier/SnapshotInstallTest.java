package io.actd.actors.applier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.OperationTimer;
import io.actd.actors.api.ReadTask;
import io.actd.actors.lease.Lessor;
import io.actd.actors.watch.WatchActivity;
import io.actd.actors.watch.WatchHub;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.blob.BlobBackend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.read.HistoryReader.Span;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.raft.Entry;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.snapshot.SnapshotEncoder;
import io.actd.statemachine.snapshot.StoreDirectories;
import io.actd.statemachine.testkit.Operations;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The applier switches to a snapshot, on LevelDB, while readers still use the old store. */
class SnapshotInstallTest {
    @TempDir
    Path snap;

    private final Environment environment = new Environment(
            Clock.system(),
            new SystemDisk(),
            new SplittableRandom(1),
            new Failpoints(),
            MemoryBudgets.ofHeap(1 << 30).withLimit(StateMachine.REPLACED_INDEX, 50_000));
    private final ActorTestKit kit = ActorTestKit.create();
    private final TestProbe<Applier.Report> owner = kit.createTestProbe();
    private final TestProbe<WatchHub.Command> hub = kit.createTestProbe();
    private final TestProbe<Lessor.Command> lessor = kit.createTestProbe();
    private StateMachine leader = state(new BufferedBackend(new MemoryBackend(), environment.failpoints()));
    private final List<Entry> log = new ArrayList<>();
    private StoreDirectories stores;
    private StateMachine state;
    private ActorRef<Applier.Command> applier;

    @BeforeEach
    void start() {
        stores = new StoreDirectories(BackendFactory.NATIVE, environment, snap);
        state = state(
                new BufferedBackend(stores.open(StoreDirectories.INITIAL_NAME).backend(), environment.failpoints()));
        var pacing = new StoreFlusher.CompactionPacing(100, Duration.ofMillis(1));
        var flushing = new StoreFlusher.Dependencies(state.view(), stores, pacing, Clock.system(), MemberMetrics.NONE);
        var flusher = kit.spawn(StoreFlusher.create(flushing, StoreDirectories.INITIAL_NAME), StoreFlusher.DISPATCHER);
        applier = kit.spawn(Applier.create(
                new ApplierDependencies(
                        state,
                        () -> Long.MAX_VALUE,
                        new PendingResponses(100, environment.memory()),
                        new ReadExecutor(Runnable::run),
                        hub.ref(),
                        new WatchActivity(Clock.system()),
                        lessor.ref(),
                        flusher,
                        Duration.ofMillis(100),
                        new OperationTimer(Clock.system()),
                        environment,
                        MemberMetrics.NONE,
                        event -> {},
                        new StoreFault(),
                        () -> {}),
                owner.ref()));
    }

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
        state.close();
    }

    private StateMachine state(BufferedBackend backend) {
        var options = StateMachine.Options.DEFAULTS;
        return StateMachine.open(backend, environment, options, revision -> ResponseHeader.newBuilder()
                .setRevision(revision)
                .build());
    }

    private void write(int puts) {
        for (int i = 0; i < puts; i++) write("k" + log.size() % 30);
    }

    private void write(String key) {
        var put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8("v" + log.size()));
        append(InternalRaftRequest.newBuilder().setPut(put));
    }

    private void append(InternalRaftRequest.Builder command) {
        log.add(new Entry(1, log.size() + 1, Entry.Type.NORMAL, CommandPayload.of(command.build())));
        leader.apply(log.getLast());
    }

    private void applyTo(int index) {
        applier.tell(
                new Applier.Apply(List.copyOf(log.subList((int) state.view().appliedIndex(), index)), true));
        awaitApplied(index);
    }

    private void awaitApplied(long index) {
        owner.fishForMessage(
                Duration.ofSeconds(10),
                progress -> progress instanceof Applier.AppliedTo applied && applied.index() == index
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
    }

    /** A snapshot of the leader's current store, as the receiver would provide it. */
    private ReceivedSnapshot received() {
        if (state.mustReleaseIndex()) {
            applier.tell(new Applier.ReleaseIndex());
            owner.fishForMessage(
                    Duration.ofSeconds(60),
                    report -> report instanceof Applier.IndexReleased
                            ? FishingOutcomes.complete()
                            : FishingOutcomes.continueAndIgnore());
        }
        var store = receivedStore();
        return new ReceivedSnapshot(
                store.name(), state.load(new BufferedBackend(store.backend(), environment.failpoints())));
    }

    private StoreDirectories.OpenStore receivedStore() {
        leader.flush();
        leader.view().store().checkpoint().saveBeforeClose();
        try (var encoder = SnapshotEncoder.of(leader.view(), 9, SnapshotEncoder.CHUNK_BYTES)) {
            try (var restorer = stores.newRestorer(9, encoder.metadata())) {
                SnapshotEncoder.Chunk chunk;
                do {
                    chunk = encoder.next();
                    restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
                } while (!chunk.last());
            }
            return stores.open(stores.takePending());
        }
    }

    private RangeResponse range() {
        var all = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .build();
        var ok = assertInstanceOf(Outcome.Success.class, Operations.read(state.view(), new Range(all)));
        return assertInstanceOf(RangeResponse.class, ok.response());
    }

    private void awaitDirectories(String... names) {
        owner.awaitAssert(Duration.ofSeconds(60), () -> {
            assertEquals(List.of(names), environment.disk().list(snap));
            return null;
        });
    }

    // §7: the state machine continues from the state in the snapshot, and older snapshots may be deleted.
    @Test
    void snapshotInstalled_notifiesActorsAndDeletesOldStore() {
        write(100);
        applyTo(20);
        var done = new CompletableFuture<Void>();
        applier.tell(new Applier.ReadAt(100, List.of(new ReadTask() {
            @Override
            public void run() {
                done.complete(null);
            }

            @Override
            public void reject(EtcdError error) {
                done.completeExceptionally(new AssertionError(error));
            }
        })));
        applier.tell(new Applier.Install(received()));
        awaitApplied(100);
        done.orTimeout(60, TimeUnit.SECONDS).join();
        assertEquals(leader.view().store().revision(), state.view().store().revision());
        hub.fishForMessage(
                Duration.ofSeconds(10),
                message -> message.equals(new WatchHub.Restored(101))
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
        awaitDirectories(StoreDirectories.nameOf(100));

        write(50);
        applyTo(150);
        assertEquals(hashKv(leader), hashKv(state));
        awaitDirectories(StoreDirectories.nameOf(100));
    }

    private static Outcome hashKv(StateMachine state) {
        return state.view().maintenance().hashKv(HashKVRequest.getDefaultInstance());
    }

    @Test
    void largeIndex_isFreedBeforeTheSnapshotIsLoaded() {
        write(20);
        applyTo(20);
        received().state().close();
        assertEquals(20, range().getCount());
        for (int i = 0; i < 40; i++) write("long".repeat(1000) + i + "key".repeat(1000));
        applyTo(60);
        var old = state.view().store();
        write(40);
        var snapshot = received();
        assertTrue(old.indexBytes() < 1000);
        assertThrows(BackendClosedException.class, () -> old.get(ByteString.copyFromUtf8("k1")));
        applier.tell(new Applier.Apply(List.copyOf(log.subList(60, 70)), false));
        applier.tell(new Applier.Install(snapshot));
        awaitApplied(100);
        assertEquals(hashKv(leader), hashKv(state));
    }

    @Test
    void indexFreedWhileAFlushNeedsIt_flushesContinueOnTheInstalledStore() {
        for (int i = 0; i < 20_000; i++) write("k" + i);
        applyTo(20_000);
        awaitDurable(20_000);
        var flushing = new CompletableFuture<Boolean>();
        var freed = new CompletableFuture<Boolean>();
        environment.failpoints().arm("backend-before-flush", name -> {
            if (flushing.complete(true)) freed.join();
        });
        append(InternalRaftRequest.newBuilder()
                .setDeleteRange(DeleteRangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setRangeEnd(ByteString.copyFromUtf8("l"))));
        applyTo(20_001);
        flushing.join();

        write(1);
        var snapshot = received();
        freed.complete(true);
        applier.tell(new Applier.Install(snapshot));
        awaitApplied(20_002);
        write(1);
        applyTo(20_003);
        awaitDurable(20_003);
    }

    private void awaitDurable(long index) {
        owner.fishForMessage(
                Duration.ofSeconds(60),
                report -> report instanceof Applier.StoreDurable durable
                                && durable.snapshot().index() == index
                        ? FishingOutcomes.complete()
                        : FishingOutcomes.continueAndIgnore());
    }

    @Test
    void receivedStore_isLoadedWithoutReadingItsValues(@TempDir Path leaderStore) throws IOException {
        leader = state(new BufferedBackend(BackendFactory.NATIVE.open(leaderStore, environment), new Failpoints()));
        for (int i = 0; i < 40; i++) write("key".repeat(1000) + i % 30);
        var store = receivedStore();
        try (var files = Files.list(snap.resolve(store.name()).resolve(BlobBackend.BLOBS))) {
            for (var file : files.toList()) Files.write(file, new byte[0]);
        }
        state.install(state.load(new BufferedBackend(store.backend(), environment.failpoints())))
                .close();
        assertEquals(30, state.view().store().keyCount());
        assertEquals(
                leader.view().store().space().sizeInUseBytes(),
                state.view().store().space().sizeInUseBytes());
        leader.close();
    }

    @Test
    void cursorOpenDuringInstall_keepsOldStoreUntilClosed() {
        write(100);
        applyTo(20);
        try (var view = state.view().maintenance().flushedView();
                var records = view.scan(Bucket.KEY, new byte[0], null)) {
            applier.tell(new Applier.Install(received()));
            awaitApplied(100);
            assertEquals(30, range().getCount());
            while (records.next()) assertNotNull(records.value());
        }
        awaitDirectories(StoreDirectories.nameOf(100));
    }

    @Test
    @Tag("slow")
    void concurrentReadersDuringInstall_neverFail() throws Exception {
        write(40);
        applyTo(40);
        var stop = new AtomicBoolean();
        var reading = new CountDownLatch(3);
        var threads = Executors.newFixedThreadPool(3);
        var readers = new ArrayList<Future<?>>();
        for (int i = 0; i < 3; i++) {
            readers.add(threads.submit(() -> {
                reading.countDown();
                while (!stop.get()) {
                    assertEquals(30, range().getCount());
                    assertInstanceOf(Outcome.Success.class, hashKv(state));
                }
            }));
        }
        assertTrue(reading.await(60, TimeUnit.SECONDS));
        for (int install = 1; install <= 5; install++) {
            write(20);
            applier.tell(new Applier.Install(received()));
            awaitApplied(log.size());
        }
        stop.set(true);
        threads.shutdown();
        for (var reader : readers) reader.get(60, TimeUnit.SECONDS);
        awaitDirectories(StoreDirectories.nameOf(log.size()));
    }

    @Test
    void readFromReplacedStore_throwsBackendClosed() throws IOException {
        write(60);
        applyTo(20);
        MvccStore old = state.view().store();
        applier.tell(new Applier.Install(received()));
        awaitApplied(60);
        awaitDirectories(StoreDirectories.nameOf(60));
        var thrown = assertThrows(
                BackendClosedException.class,
                () -> old.reader().history(1, false).read(Span.of(1, old.revision()), event -> 1, 1000));
        assertTrue(String.valueOf(thrown.getMessage()).contains("closed"));
    }

    @Test
    void loadFailsWithAnError_storeIsClosed() {
        var backend = stores.open("other").backend();
        var failing = Reflection.newProxy(Backend.class, (proxy, method, arguments) -> {
            if (method.getName().equals("scan")) throw new StackOverflowError();
            return method.invoke(backend, arguments);
        });
        assertThrows(
                StackOverflowError.class, () -> state.load(new BufferedBackend(failing, environment.failpoints())));
        stores.open("other").backend().close();
    }

    @Test
    void memberStopsDuringInstallations_allStoresAreClosed() {
        write(10);
        var installed = received();
        state.install(installed.state());
        write(10);
        var loaded = received();
        state.close();
        for (var name : List.of(StoreDirectories.INITIAL_NAME, installed.name(), loaded.name())) {
            stores.open(name).backend().close();
        }
    }
}
