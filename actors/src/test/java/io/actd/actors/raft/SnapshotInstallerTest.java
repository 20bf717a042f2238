package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.api.OperationTimer;
import io.actd.actors.applier.Applier;
import io.actd.actors.applier.ReceivedSnapshot;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.wal.WalWriter;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.protocol.api.ResponseHeader;
import io.actd.raft.Event;
import io.actd.raft.Membership;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.StateMachine;
import java.util.SplittableRandom;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

/**
 * Snapshots are installed one at a time: first recorded in the WAL, then given to the applier, then reported to the
 * Raft core.
 */
class SnapshotInstallerTest {
    private final TestInbox<SnapshotReceiver.Command> receiver = TestInbox.create();
    private final TestInbox<SnapshotReceiver.OpenResponse> responses = TestInbox.create();
    private final TestInbox<Applier.Command> applier = TestInbox.create();
    private final TestInbox<WalWriter.Append> writer = TestInbox.create();
    private final WalQueue log = new WalQueue(writer.getRef(), new OperationTimer(Clock.system()));
    private final SnapshotInstaller installer =
            new SnapshotInstaller(receiver.getRef(), responses.getRef(), applier.getRef(), log, MemberMetrics.NONE);

    private static SnapshotMetadata metadata(long index) {
        return new SnapshotMetadata(index, 3, Membership.EMPTY);
    }

    private static ReceivedSnapshot store(SnapshotMetadata metadata) {
        var environment =
                new Environment(Clock.system(), new SimulatedDisk(), new SplittableRandom(1), new Failpoints());
        var options = StateMachine.Options.DEFAULTS;
        var state = StateMachine.open(
                new BufferedBackend(new MemoryBackend(), environment.failpoints()),
                environment,
                options,
                revision -> ResponseHeader.getDefaultInstance());
        var loaded = state.load(new BufferedBackend(new MemoryBackend(), environment.failpoints()));
        return new ReceivedSnapshot("db-" + metadata.index(), loaded);
    }

    private SnapshotMetadata asked() {
        return ((SnapshotReceiver.Open) receiver.receiveMessage()).metadata();
    }

    @Test
    void snapshotOpened_isWrittenToWalBeforeApplierGetsIt() {
        installer.install(metadata(100));
        assertEquals(metadata(100), asked());
        var store = store(metadata(100));
        assertNull(installer.onOpenResponse(new SnapshotReceiver.Opened(metadata(100), store)));
        assertEquals(metadata(100), writer.receiveMessage().batch().snapshot());
        assertTrue(applier.getAllReceived().isEmpty());
        assertEquals(new Event.SnapshotInstalled(metadata(100)), installer.onPersisted(log.onPersisted(1).snapshot));
        assertEquals(new Applier.Install(store), applier.receiveMessage());
    }

    @Test
    void snapshotUnavailable_isAbandoned() {
        installer.install(metadata(100));
        assertEquals(
                new Event.SnapshotAbandoned(metadata(100)),
                installer.onOpenResponse(new SnapshotReceiver.Unavailable(metadata(100))));
        installer.install(metadata(120));
        assertEquals(metadata(100), asked());
        assertEquals(metadata(120), asked());
    }

    @Test
    void newerSnapshotsRequestedMeanwhile_newestIsInstalledNext() { // D18
        installer.install(metadata(100));
        installer.install(metadata(110));
        installer.install(metadata(120));
        assertEquals(metadata(100), asked());
        assertTrue(receiver.getAllReceived().isEmpty());
        assertNull(
                installer.onOpenResponse(new SnapshotReceiver.Unavailable(metadata(100))),
                "the core must keep waiting, or it would apply older entries");
        assertEquals(metadata(120), asked());
    }
}
