package io.actd.statemachine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.mvcc.HistoryResult;
import io.actd.persistence.mvcc.OperationCounters.Count;
import io.actd.persistence.mvcc.RangeResult;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmRequest.AlarmAction;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.Member;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.raft.invariant.Invariant;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.statemachine.snapshot.MemoryBackendFactory;
import io.actd.statemachine.snapshot.SnapshotEncoder;
import io.actd.statemachine.snapshot.StoreDirectories;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A member that installs a snapshot ends up equal to the sender, whatever its earlier state (§7). */
class InstalledStoreTest {
    private static final Path SNAP = Path.of("/snap");

    private final Environment environment =
            new Environment(Clock.system(), new SimulatedDisk(), new SplittableRandom(1), new Failpoints());
    private final StoreDirectories stores = new StoreDirectories(new MemoryBackendFactory(), environment, SNAP);

    /**
     * A state machine that applies random commands and keeps its log, so that another one can apply the same entries.
     */
    private static final class RandomLeader {
        final StateMachineFixture machine = new StateMachineFixture();
        final List<Entry> log = new ArrayList<>();
        private final SplittableRandom random;
        private final RandomCommands commands;
        private long nextMember = 2;

        RandomLeader(long seed) {
            random = new SplittableRandom(seed);
            commands = new RandomCommands(seed);
            addMember(1);
        }

        void some(int steps) {
            for (int i = 0; i < steps; i++) step();
        }

        private void step() {
            int dice = random.nextInt(100);
            if (dice < 3 && nextMember < 6) {
                addMember(nextMember++);
            } else if (dice < 5) {
                var alarm = AlarmRequest.newBuilder()
                        .setMemberID(1 + random.nextInt(3))
                        .setAlarm(AlarmType.NOSPACE);
                alarm.setAction(random.nextInt(3) == 0 ? AlarmAction.ACTIVATE : AlarmAction.DEACTIVATE);
                feed(
                        Entry.Type.NORMAL,
                        StateMachineFixture.command().setAlarm(alarm).build().toByteArray());
            } else {
                long revision = machine.state().store().revision();
                feed(Entry.Type.NORMAL, commands.next(revision).build().toByteArray());
            }
            if (random.nextInt(9) == 0) machine.flush();
            if (random.nextInt(30) == 0) machine.removeCompacted();
        }

        private void addMember(long id) {
            var member = Member.newBuilder().setID(id).setName("m" + id).addPeerURLs("http://127.0.0.1:" + id);
            feed(Entry.Type.CONF_CHANGE, ConfChanges.bootstrap(member.build()));
        }

        private void feed(Entry.Type type, byte[] payload) {
            machine.apply(type, Payload.of(payload));
            log.add(new Entry(1, log.size() + 1, type, Payload.of(payload)));
        }

        /** Returns another state machine that has applied a prefix of this log. */
        StateMachine behind(Environment environment, int entries) {
            var backend = new BufferedBackend(new MemoryBackend(), environment.failpoints());
            var state =
                    StateMachine.open(backend, environment, StateMachineFixture.OPTIONS, StateMachineFixture.HEADERS);
            log.subList(0, entries).forEach(state::apply);
            return state;
        }
    }

    private StateMachine.LoadedStore received(StateMachine behind, SnapshotEncoder snapshot) {
        return received(stores, behind, snapshot);
    }

    private StateMachine.LoadedStore received(StoreDirectories stores, StateMachine behind, SnapshotEncoder snapshot) {
        try (var restorer = stores.newRestorer(StateMachineFixture.CLUSTER_ID, snapshot.metadata())) {
            SnapshotEncoder.Chunk chunk;
            do {
                chunk = snapshot.next();
                restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
            } while (!chunk.last());
        }
        var backend = stores.open(stores.takePending()).backend();
        return behind.load(new BufferedBackend(backend, environment.failpoints()));
    }

    @Test
    void installedSnapshot_equalsTheLeaderAtEveryRetainedRevision() throws IOException {
        environment.disk().createDirectories(SNAP);
        for (int seed = 0; seed < 60; seed++) {
            var leader = new RandomLeader(seed);
            leader.some(40 + seed * 3);
            leader.machine.flush();
            int snapshotIndex = leader.log.size();
            var behind = leader.behind(environment, snapshotIndex / 3);
            try (var snapshot = SnapshotEncoder.of(leader.machine.state(), StateMachineFixture.CLUSTER_ID, 200)) {
                leader.some(30); // the leader continues during the transfer
                var loaded = received(behind, snapshot);
                assertEquals(snapshotIndex, loaded.snapshotMetadata().index());
                assertEquals(snapshot.metadata(), loaded.snapshotMetadata());
                long puts = behind.view().store().operations().get(Count.PUTS);
                behind.install(loaded).close();
                assertEquals(puts, behind.view().store().operations().get(Count.PUTS));
            }
            assertEquals(snapshotIndex, behind.view().appliedIndex());
            leader.log.subList(snapshotIndex, leader.log.size()).forEach(behind::apply);
            assertEqualStates(leader.machine.writer(), behind);
        }
    }

    private static void assertEqualStates(StateMachine one, StateMachine other) {
        assertEquals(one.snapshotMetadata(), other.snapshotMetadata());
        assertEquals(one.view().members().all(), other.view().members().all());
        assertEquals(
                one.view().alarms().active(AlarmType.NONE),
                other.view().alarms().active(AlarmType.NONE));
        assertEquals(one.view().leases().all(), other.view().leases().all());
        for (var lease : one.view().leases().all()) {
            assertEquals(
                    new HashSet<>(StateMachineFixture.keysOf(one.view().leases(), lease.leaseId())),
                    new HashSet<>(StateMachineFixture.keysOf(other.view().leases(), lease.leaseId())));
        }
        long revision = one.view().store().revision();
        assertEquals(revision, other.view().store().revision());
        assertEquals(
                one.view().store().compactedRevision(), other.view().store().compactedRevision());
        for (long at = Math.max(1, one.view().store().compactedRevision()); at <= revision; at++) {
            var hash = hashKv(one, at);
            var otherHash = hashKv(other, at);
            // A state machine that ran the compaction returns the hash computed before it (spec FM-76).
            if (hash.getCompactRevision() == otherHash.getCompactRevision()) assertEquals(hash, otherHash);
            else assertEquals(one.view().store().compactedRevision(), at);
            var all = KeyRange.of(TestRequests.bytes("a"), TestRequests.OPEN_END);
            assertEquals(
                    RangeResult.read(one.view().store(), all, at, 0),
                    RangeResult.read(other.view().store(), all, at, 0));
        }
    }

    private static HashKVResponse hashKv(StateMachine state, long revision) {
        var request = HashKVRequest.newBuilder().setRevision(revision).build();
        return StateMachineFixture.ok(
                HashKVResponse.class, state.view().maintenance().hashKv(request));
    }

    @Test
    void readOnReplacedStore_failsWhileTheStateMachineServesTheNewOne() throws IOException {
        environment.disk().createDirectories(SNAP);
        var leader = new RandomLeader(3);
        leader.some(80);
        leader.machine.flush();
        var behind = leader.behind(environment, 20);
        var old = behind.view().store();
        try (var snapshot = SnapshotEncoder.of(
                leader.machine.state(), StateMachineFixture.CLUSTER_ID, SnapshotEncoder.CHUNK_BYTES)) {
            behind.install(received(behind, snapshot)).close();
        }
        // A reader that holds the old store gets an exception; one that uses the state machine is unaffected.
        assertThrows(
                BackendClosedException.class, () -> HistoryResult.read(old, 1, old.revision(), key -> true, 10, 1000));
        assertEqualStates(leader.machine.writer(), behind);
    }

    @Test
    void olderStore_isNeverInstalled() throws IOException {
        environment.disk().createDirectories(SNAP);
        var leader = new RandomLeader(4);
        leader.some(30);
        leader.machine.flush();
        try (var snapshot = SnapshotEncoder.of(
                leader.machine.state(), StateMachineFixture.CLUSTER_ID, SnapshotEncoder.CHUNK_BYTES)) {
            leader.some(10);
            var ahead = leader.behind(environment, leader.log.size());
            var loaded = received(ahead, snapshot);
            assertThrows(Invariant.ViolationError.class, () -> ahead.install(loaded));
        }
    }

    enum Checkpoint {
        SENT,
        DAMAGED
    }

    @ParameterizedTest
    @EnumSource
    void senderHasACheckpoint_receiverUsesItOnlyIfItArrivesIntact(Checkpoint checkpoint, @TempDir Path directory)
            throws IOException {
        var real = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
        var directories = new StoreDirectories(BackendFactory.NATIVE, real, directory);
        var leader = new RandomLeader(5);
        leader.some(200);
        var backend = new BufferedBackend(directories.open("db").backend(), real.failpoints());
        try (var sender = StateMachine.open(backend, real, StateMachineFixture.OPTIONS, StateMachineFixture.HEADERS);
                var receiver = leader.behind(real, 10)) {
            leader.log.forEach(sender::apply);
            sender.flush();
            sender.view().store().checkpoint().saveBeforeClose();
            if (checkpoint == Checkpoint.DAMAGED) {
                Files.write(directory.resolve("db/checkpoint/index"), new byte[20], StandardOpenOption.WRITE);
            }
            try (var snapshot = SnapshotEncoder.of(sender.view(), StateMachineFixture.CLUSTER_ID, 64)) {
                receiver.install(received(directories, receiver, snapshot)).close();
            }
            assertEquals(
                    checkpoint == Checkpoint.SENT,
                    receiver.view().store().checkpoint().wasLoaded());
            assertEqualStates(sender, receiver);
        }
    }

    @Test
    void garbageOfResumedTransferExceedsQuota_isFreedBeforeTheInstallation(@TempDir Path directory) {
        var real = new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
        var received = BackendFactory.NATIVE.open(directory, real);
        var revision = new byte[17];
        revision[7] = 1;
        revision[8] = '_';
        var kept = new WriteBatch();
        kept.put(Bucket.KEY, revision, new byte[8 << 20]);
        received.write(kept, true);
        var compacted = new WriteBatch();
        compacted.delete(Bucket.KEY, revision);
        received.write(compacted, true);

        var options = new StateMachine.Options(6 << 20, 2, 1, StateMachineFixture.OPTIONS.version(), List.of());
        var empty = new BufferedBackend(new MemoryBackend(), real.failpoints());
        try (var state = StateMachine.open(empty, real, options, StateMachineFixture.HEADERS);
                var loaded = state.load(new BufferedBackend(received, real.failpoints()))) {
            assertFalse(received.sizeBytes() > options.quotaBytes(), loaded::toString);
        }
    }
}
