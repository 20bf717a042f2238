package io.actd.actors.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.api.SnapshotMetrics;
import io.actd.actors.applier.StoreFlusher;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.actors.peer.PeerTransport;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.DiskSpace;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.PausableClock;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.peer.PeerProto.SnapshotAck;
import io.actd.raft.Entry;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** A leader with a store, a follower with an empty one, and a faulty connection between them. */
final class SnapshotTransferFixture implements AutoCloseable {
    static final long LEADER = 1;
    static final long FOLLOWER = 2;
    static final Path SNAP = Path.of("/snap");
    static final SnapshotSettings FAST = new SnapshotSettings(200, 4, Duration.ofMillis(20), Duration.ofSeconds(20));

    /** Messages to the owner of the senders, which in production is the Raft node. */
    sealed interface Owner {
        record Begin(long peer) implements Owner {}

        record Acknowledged(long peer, SnapshotAck ack) implements Owner {}

        record FromSender(SnapshotSender.Finished finished) implements Owner {}

        enum StopAll implements Owner {
            INSTANCE
        }
    }

    private static final class MemoryBackends implements BackendFactory {
        private final Map<Path, MemoryBackend> all = new ConcurrentHashMap<>();

        @Override
        public Backend open(Path directory, Environment environment) {
            var backend = all.computeIfAbsent(directory, path -> new MemoryBackend());
            backend.reopen();
            return backend;
        }

        @Override
        public void delete(Path directory, Environment environment) throws IOException {
            all.remove(directory);
            environment.disk().delete(directory);
        }
    }

    final ActorTestKit kit = ActorTestKit.create();
    final SimulatedDisk disk = new SimulatedDisk();
    private final PausableClock clock = new PausableClock();
    final Environment environment = new Environment(clock, disk, new SplittableRandom(1), new Failpoints());
    final StoreDirectories stores = new StoreDirectories(new MemoryBackends(), environment, SNAP);
    final StateMachine leader = state(new MemoryBackend());
    final StateMachine follower;

    /** The follower's free space above its reserve. */
    volatile LongSupplier spareBytes = () -> Long.MAX_VALUE;

    final SnapshotRoom room = new SnapshotRoom(() -> new DiskSpace(SNAP, spareBytes.getAsLong(), 0));
    /** The calls to the metrics, in order, without durations. */
    final List<String> reported = new CopyOnWriteArrayList<>();

    private final SnapshotMetrics metrics = new SnapshotMetrics() {
        @Override
        public void onSendStarted(long peer) {
            reported.add("sending to " + peer);
        }

        @Override
        public void onSendSucceeded(long peer, long nanos) {
            reported.add("sent to " + peer);
        }

        @Override
        public void onSendFailed(long peer) {
            reported.add("not sent to " + peer);
        }

        @Override
        public void onReceiveStarted(long peer) {
            reported.add("receiving from " + peer);
        }

        @Override
        public void onReceiveSucceeded(long peer, long nanos, long durableNanos) {
            reported.add("received from " + peer);
        }

        @Override
        public void onReceiveFailed(long peer) {
            reported.add("not received from " + peer);
        }
    };
    final TestProbe<SnapshotSender.Finished> finished = kit.createTestProbe(SnapshotSender.Finished.class);
    private final ActorRef<Owner> owner;
    private volatile Function<PeerMessage, List<PeerMessage>> injectFaults = List::of;
    private volatile ActorRef<SnapshotReceiver.Command> receiver;
    private final List<Entry> log = new ArrayList<>();
    private long nextKey;

    SnapshotTransferFixture() throws IOException {
        disk.createDirectories(SNAP);
        follower = state(stores.open("db").backend());
        owner = kit.spawn(owner());
        receiver = kit.spawn(receiving(), StoreFlusher.DISPATCHER);
    }

    private StateMachine state(Backend backend) {
        return StateMachine.open(
                new BufferedBackend(backend, environment.failpoints()),
                environment,
                StateMachine.Options.DEFAULTS,
                revision -> ResponseHeader.newBuilder().setRevision(revision).build());
    }

    private Behavior<Owner> owner() {
        var identity = new PeerIdentity(9, LEADER);
        var source = new SnapshotDependencies(
                identity, new FaultyTransport(), leader, stores, room, environment, FAST, metrics);
        return Behaviors.setup(context -> {
            var senders = new SnapshotSenders<Owner>(
                    context,
                    source,
                    SnapshotSenders.newTransferIds(source.environment().clock()),
                    Owner.FromSender::new);
            return Behaviors.receive(Owner.class)
                    .onAnyMessage(message -> {
                        switch (message) {
                            case Owner.Begin begin -> senders.start(begin.peer());
                            case Owner.Acknowledged acknowledged ->
                                senders.onAck(acknowledged.peer(), acknowledged.ack());
                            case Owner.StopAll stop -> senders.stopAll();
                            case Owner.FromSender from -> {
                                if (senders.onFinished(from.finished())) {
                                    finished.ref().tell(from.finished());
                                }
                            }
                        }
                        return Behaviors.same();
                    })
                    .build();
        });
    }

    private Behavior<SnapshotReceiver.Command> receiving() {
        return SnapshotReceiver.create(new SnapshotDependencies(
                new PeerIdentity(9, FOLLOWER),
                new FaultyTransport(),
                follower,
                stores,
                room,
                environment,
                FAST,
                metrics));
    }

    private final class FaultyTransport implements PeerTransport {
        @Override
        public void send(PeerMessage message) {
            for (var arriving : injectFaults.apply(message)) {
                switch (arriving) {
                    case SnapshotChunk chunk -> receiver.tell(new SnapshotReceiver.Chunk(chunk));
                    case PeerMessage.Protobuf ack ->
                        owner.tell(new Owner.Acknowledged(
                                ack.from(), ack.envelope().getSnapshotAck()));
                    default -> throw new AssertionError(arriving);
                }
            }
        }

        @Override
        public void members(Collection<PeerAddress> members) {}

        @Override
        public void introduce(PeerAddress peer) {}
    }

    /** Maps each message sent from now on to the messages that arrive. */
    void injectFaults(Function<PeerMessage, List<PeerMessage>> newFaults) {
        injectFaults = newFaults;
    }

    /** Applies that many puts on the leader and flushes. Returns the metadata that a snapshot taken now would have. */
    SnapshotMetadata write(int puts) {
        return write(puts, 0);
    }

    /** Like {@link #write(int)}, with values that are longer by this many bytes. */
    SnapshotMetadata write(int puts, int paddingBytes) {
        for (int i = 0; i < puts; i++) put(leader, paddingBytes);
        flush(leader);
        return leader.snapshotMetadata();
    }

    /** The follower applies the same puts as the leader. */
    void catchUp() {
        log.forEach(follower::apply);
        flush(follower);
    }

    private void put(StateMachine state, int paddingBytes) {
        var put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("key-" + nextKey++ % 50))
                .setValue(ByteString.copyFromUtf8(
                        "value ".repeat((int) (nextKey % 13)) + nextKey + " ".repeat(paddingBytes)));
        var command =
                CommandPayload.of(InternalRaftRequest.newBuilder().setPut(put).build());
        var entry = new Entry(1, state.view().appliedIndex() + 1, Entry.Type.NORMAL, command);
        state.apply(entry);
        log.add(entry);
    }

    static void flush(StateMachine state) {
        state.flush();
    }

    void begin() {
        owner.tell(new Owner.Begin(FOLLOWER));
    }

    /** Begins a transfer that loses all chunks from this one on, and waits until the earlier ones have arrived. */
    void beginAndStallAt(long seq) {
        var stalled = kit.createTestProbe(PeerMessage.class);
        injectFaults(message -> {
            if (message instanceof PeerMessage.Protobuf ack
                    && ack.envelope().hasSnapshotAck()
                    && ack.envelope().getSnapshotAck().getNextSeq() == seq) {
                stalled.ref().tell(ack);
            }
            return message instanceof SnapshotChunk chunk && chunk.seq() >= seq ? List.of() : List.of(message);
        });
        begin();
        stalled.receiveMessage(Duration.ofSeconds(60));
    }

    /** Advances the clock until both sides have given up the stalled transfer. */
    void timeOut() {
        finished.awaitAssert(Duration.ofSeconds(60), Duration.ofSeconds(1), () -> {
            clock.advance(FAST.idleTimeout());
            assertTrue(reported.containsAll(List.of("not sent to 2", "not received from 1")), reported::toString);
            return null;
        });
        assertFalse(awaitFinished().delivered());
    }

    /** Waits until the idle receiver next looks for stores to delete, for which it measures the free space. */
    void awaitCleanUp() {
        var measured = kit.createTestProbe(Boolean.class);
        spareBytes = () -> {
            measured.ref().tell(true);
            return Long.MAX_VALUE;
        };
        measured.receiveMessage();
    }

    void stopAll() {
        owner.tell(Owner.StopAll.INSTANCE);
    }

    /** Delivers a chunk from another leader, or from an earlier process of this one. */
    void deliver(SnapshotChunk chunk) {
        receiver.tell(new SnapshotReceiver.Chunk(chunk));
    }

    void restartReceiver() {
        kit.stop(receiver);
        receiver = kit.spawn(receiving(), StoreFlusher.DISPATCHER);
    }

    SnapshotReceiver.OpenResponse open(SnapshotMetadata metadata) {
        var probe = kit.createTestProbe(SnapshotReceiver.OpenResponse.class);
        receiver.tell(new SnapshotReceiver.Open(metadata, probe.ref()));
        return probe.receiveMessage();
    }

    /** Checks that this snapshot was delivered and that the follower can install it. */
    void assertInstalls(SnapshotMetadata metadata) {
        var store =
                assertInstanceOf(SnapshotReceiver.Opened.class, open(metadata)).snapshot();
        follower.install(store.state()).close();
        stores.delete("db");
        assertEquals(metadata, follower.snapshotMetadata());
        assertEquals(leader.view().store().revision(), follower.view().store().revision());
        assertEquals(leader.view().store().hashKv(0), follower.view().store().hashKv(0));
    }

    SnapshotSender.Finished awaitFinished() {
        return finished.receiveMessage(Duration.ofSeconds(60));
    }

    /** Waits until all of these were reported, in any order. */
    void awaitReported(String... reports) {
        finished.awaitAssert(() -> {
            assertEquals(
                    Stream.of(reports).sorted().toList(),
                    reported.stream().sorted().toList());
            return null;
        });
    }

    List<String> directories() {
        try {
            return disk.list(SNAP);
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    @Override
    public void close() {
        kit.shutdownTestKit();
    }
}
