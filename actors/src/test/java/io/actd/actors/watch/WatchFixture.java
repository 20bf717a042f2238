package io.actd.actors.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.actd.actors.api.MemberMetrics;
import io.actd.actors.member.ManualClock;
import io.actd.actors.supervision.Supervision;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Disk;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.WriteTxn;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.mvcc.revision.RevisionEvents;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.api.ResponseHeader;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * A hub with a real in-memory store. The calling thread acts as the applier: it writes and publishes before it returns,
 * as the applier publishes before it responds.
 */
final class WatchFixture implements AutoCloseable {
    static final Duration PROGRESS = Duration.ofSeconds(10);
    static final WatchSettings SETTINGS = settings(1 << 30, 2 << 20, Integer.MAX_VALUE);

    /** So large that a stream has it read on another thread, as if it were not in the cache. */
    static final String UNCACHED_VALUE = "v".repeat(40_000);

    /** The usual settings with other limits on memory. */
    static WatchSettings settings(long heapBytes, int fragmentBytes, long maxResponseBytes) {
        var usual = WatchSettings.of(PROGRESS, 0, MemoryBudgets.ofHeap(heapBytes));
        var response =
                new WatchSettings.ResponseLimits(fragmentBytes, usual.response().inMemoryBytes(), maxResponseBytes);
        return new WatchSettings(
                PROGRESS, usual.live(), usual.queue(), usual.buffer(), usual.page(), response, usual.budget());
    }

    /** The memory share for all streams together, with a heap of that size. */
    static WatchMemory waiting(long heapBytes) {
        return new WatchMemory(MemoryBudgets.ofHeap(heapBytes).of(MemoryBudgets.Budget.WATCH_EVENTS));
    }

    private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());
    final ManualTime time = ManualTime.get(kit.system());
    final Counts counts = new Counts();
    final WatchActivity activity = new WatchActivity(ManualClock.nearOverflow());
    final MvccStore store;
    final ActorRef<WatchHub.Command> hub;
    /** The events of the latest write; null if it changed nothing. */
    @Nullable
    RevisionEvents lastWrite;

    private final List<RevisionEvents> unpublished = new ArrayList<>();
    private final BufferedBackend backend;
    private boolean publishing = true;

    /** The numbers of watches and streams as the hub last reported them. */
    static final class Counts implements MemberMetrics {
        volatile int watchers;
        volatile int slow;
        volatile int streams;

        @Override
        public void watchers(int watchers, int slowWatchers, int streams) {
            this.watchers = watchers;
            this.slow = slowWatchers;
            this.streams = streams;
        }
    }

    WatchFixture() {
        this(SETTINGS, Runnable::run);
    }

    WatchFixture(WatchSettings settings, Executor blocking) {
        this(settings, blocking, Clock.system());
    }

    WatchFixture(WatchSettings settings, Executor blocking, Clock clock) {
        var failpoints = new Failpoints();
        var environment = new Environment(Clock.system(), noDisk(), new SplittableRandom(1), failpoints);
        backend = new BufferedBackend(new MemoryBackend(), failpoints);
        store = MvccStore.load(backend, environment, 0, (key, lease) -> {});
        var source = new WatchSource(() -> store, WatchFixture::header, blocking, clock, counts);
        hub = kit.spawn(
                Supervision.restartOnFailure(WatchHub.create(source, settings, activity), new Failpoints()), "hub");
    }

    private static Disk noDisk() {
        return (Disk) Proxy.newProxyInstance(
                WatchFixture.class.getClassLoader(), new Class<?>[] {Disk.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("readInParallel")) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    throw new AssertionError("the store used the disk: " + method);
                });
    }

    static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(9)
                .setMemberId(7)
                .setRaftTerm(3)
                .setRevision(revision)
                .build();
    }

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    /** Opens a Watch RPC. */
    WatchClient open() {
        return open("default");
    }

    /** Opens a Watch RPC of this client. */
    WatchClient open(String name) {
        var client = new WatchClient(name);
        var opened = new CompletableFuture<ActorRef<WatchStream.Command>>();
        hub.tell(new WatchHub.Open(client, opened));
        client.attach(opened.orTimeout(60, TimeUnit.SECONDS).join());
        return client;
    }

    /**
     * Makes these changes at one revision, and publishes them unless {@link #holdBack} was called. Returns the store
     * revision.
     */
    long write(Consumer<WriteTxn> changes) {
        var txn = store.write();
        changes.accept(txn);
        lastWrite = txn.commitWithEvents();
        if (lastWrite != null) unpublished.add(lastWrite);
        if (publishing) publish();
        return store.revision();
    }

    /** Like {@link #write}, but publishes only the revision number, as for a large write. */
    long writeOmitted(Consumer<WriteTxn> changes) {
        var txn = store.write();
        changes.accept(txn);
        long revision = txn.commit();
        unpublished.add(new RevisionEvents(revision, List.of()));
        if (publishing) publish();
        return revision;
    }

    long put(String key, String value) {
        return write(txn -> txn.put(bytes(key), bytes(value), 0));
    }

    long delete(String key) {
        return write(txn -> txn.delete(KeyRange.of(bytes(key), ByteString.EMPTY)));
    }

    void puts(int count) {
        for (int i = 0; i < count; i++) put("k" + i % 10, "v" + i);
    }

    void compact(long revision) {
        assertNull(store.compact(revision));
        hub.tell(new WatchHub.Compacted());
    }

    /** Removes the revisions that the accepted compaction does not keep, unless it has to wait for a reader. */
    void removeCompacted() {
        var flush = backend.beginFlush(() -> true);
        if (flush != null) flush.run();
        for (int steps = 0; steps < 1000; steps++) {
            var run = store.compactor().nextRunnable();
            if (run == null) return;
            run.step(100);
        }
    }

    /** From now on writes are readable, but the hub does not hear of them. */
    void holdBack() {
        publishing = false;
    }

    /** Publishes the writes that were held back, as one batch. */
    void publish() {
        publishing = true;
        if (activity.onApplied(unpublished)) hub.tell(new WatchHub.Published(List.copyOf(unpublished)));
        unpublished.clear();
    }

    /** Reports to the hub that the held writes arrived in a snapshot. */
    void restore() {
        publishing = true;
        unpublished.clear();
        restored(store.revision());
    }

    /** Reports to the hub that a snapshot at that revision was installed. */
    void restored(long revision) {
        hub.tell(new WatchHub.Restored(revision));
    }

    void awaitCounts(int watchers, int slow, int streams) {
        await(() -> counts.watchers == watchers && counts.slow == slow && counts.streams == streams);
        assertEquals(streams, counts.streams);
    }

    void await(BooleanSupplier condition) {
        kit.createTestProbe().awaitAssert(Duration.ofSeconds(60), () -> {
            if (!condition.getAsBoolean()) {
                throw new AssertionError("still " + counts.watchers + " watchers, " + counts.slow + " slow, "
                        + counts.streams + " streams");
            }
            return null;
        });
    }

    void stopHub() {
        kit.stop(hub);
    }

    @Override
    public void close() {
        kit.shutdownTestKit();
        backend.close();
    }
}
