package io.actd.actors.role;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.MemberMetrics;
import io.actd.actors.applier.Applier;
import io.actd.actors.applier.ReceivedSnapshot;
import io.actd.actors.snapshot.SnapshotReceiver;
import io.actd.actors.wal.WalWriter;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.state.StateMachine;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.protocol.api.ResponseHeader;
import io.actd.raft.Event;
import io.actd.raft.Membership;
import io.actd.raft.SnapshotMetadata;
import java.util.SplittableRandom;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

/**
 * A store is first marked in the log, durably; then the applier gets it, then the rules hear of it. One store after the
 * other.
 */
class SnapshotInstallerTest {
    private final TestInbox<SnapshotReceiver.Command> receiver = TestInbox.create();
    private final TestInbox<SnapshotReceiver.Answer> answers = TestInbox.create();
    private final TestInbox<Applier.Command> applier = TestInbox.create();
    private final TestInbox<WalWriter.Append> writer = TestInbox.create();
    private final WalQueue log = new WalQueue(writer.getRef());
    private final SnapshotInstaller installations =
            new SnapshotInstaller(receiver.getRef(), answers.getRef(), applier.getRef(), log, MemberMetrics.NONE);

    private static SnapshotMetadata mark(long index) {
        return new SnapshotMetadata(index, 3, Membership.EMPTY);
    }

    private static ReceivedSnapshot store(SnapshotMetadata mark) {
        var environment =
                new Environment(Clock.system(), new SimulatedDisk(), new SplittableRandom(1), new Failpoints());
        var options = new StateMachine.Options(1, 9, 0, 2);
        var state = StateMachine.open(
                new BufferedBackend(new MemoryBackend(), environment.failpoints()),
                environment,
                options,
                revision -> ResponseHeader.getDefaultInstance());
        var loaded = state.load(new BufferedBackend(new MemoryBackend(), environment.failpoints()));
        return new ReceivedSnapshot("db-" + mark.index(), loaded);
    }

    private SnapshotMetadata asked() {
        return ((SnapshotReceiver.Open) receiver.receiveMessage()).mark();
    }

    @Test
    void opened_goesToTheLog_thenToTheApplier_thenTheRulesAreTold() {
        installations.ask(mark(100));
        assertEquals(mark(100), asked());
        var store = store(mark(100));
        assertNull(installations.answered(new SnapshotReceiver.Opened(mark(100), store)));
        assertEquals(mark(100), writer.receiveMessage().batch().mark());
        assertTrue(applier.getAllReceived().isEmpty());
        assertEquals(
                new Event.SnapshotInstalled(mark(100)),
                installations.durable(log.onPersisted(1).restart()));
        assertEquals(new Applier.Install(store), applier.receiveMessage());
    }

    @Test
    void notAtHand_isAbandoned() {
        installations.ask(mark(100));
        assertEquals(
                new Event.SnapshotAbandoned(mark(100)),
                installations.answered(new SnapshotReceiver.NotAtHand(mark(100))));
        installations.ask(mark(120));
        assertEquals(mark(100), asked());
        assertEquals(mark(120), asked());
    }

    @Test
    void newerAskedForMeanwhile_comesNext_andTheRulesWaitForIt() { // D18
        installations.ask(mark(100));
        installations.ask(mark(110));
        installations.ask(mark(120));
        assertEquals(mark(100), asked());
        assertTrue(receiver.getAllReceived().isEmpty());
        assertNull(installations.answered(new SnapshotReceiver.NotAtHand(mark(100))), "or what is older is applied");
        assertEquals(mark(120), asked());
    }
}
