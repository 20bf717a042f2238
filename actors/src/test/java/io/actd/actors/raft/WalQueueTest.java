package io.actd.actors.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.api.OperationTimer;
import io.actd.actors.wal.WalWriter;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.wal.WalBatch;
import io.actd.raft.Effect;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.HardState;
import io.actd.raft.Membership;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.TestInbox;
import org.junit.jupiter.api.Test;

/** Which writes share a batch, and in which order batches are written. */
class WalQueueTest {
    private static final SnapshotMetadata SNAPSHOT =
            new SnapshotMetadata(100, 3, Membership.of(Set.of(1L, 2L, 3L), Set.of()));

    private final TestInbox<WalWriter.Append> writer = TestInbox.create();
    private final WalQueue queue = new WalQueue(writer.getRef(), new OperationTimer(Clock.system()));

    private void persist(HardState state, long from, long to) {
        var entries = new ArrayList<Entry>();
        for (long i = from; i <= to; i++) entries.add(new Entry(3, i, Entry.Type.NORMAL, Payload.EMPTY));
        queue.add(new Effect.Persist(state, entries, new EntryId(3, to), true, List.of()));
        queue.writeNext();
    }

    private WalBatch written() {
        return writer.receiveMessage().batch();
    }

    // Thesis §10.2.2: entries that arrive during a write are written together.
    @Test
    void batchInFlight_laterWritesShareNextBatch() {
        persist(new HardState(3, 0, 0), 1, 2);
        persist(new HardState(3, 0, 1), 3, 4);
        persist(new HardState(3, 0, 2), 5, 5);
        assertEquals(2, written().entries().size());
        assertTrue(writer.getAllReceived().isEmpty());
        queue.onPersisted(1);
        var second = written();
        assertEquals(3, second.entries().size());
        assertEquals(new HardState(3, 0, 2), second.hardState());
        assertEquals(2, queue.onPersisted(2).lastIds.size());
    }

    // Figure 2: updated on stable storage before responding.
    @Test
    void batchPersisted_releasesItsMessages() {
        var vote = new Message.RequestVoteResponse(1, 2, 4, false, true, EntryId.ZERO);
        queue.add(new Effect.Persist(new HardState(4, 2, 0), List.of(), new EntryId(3, 0), true, List.of(vote)));
        queue.writeNext();
        assertEquals(new HardState(4, 2, 0), written().hardState());
        assertEquals(List.of(vote), queue.onPersisted(1).thenSend);
    }

    @Test
    void acknowledgementsInOneBatch_onlyTheLastOfEachTermIsSent() {
        var acks = List.of(ack(3, 1), ack(3, 2), ack(4, 2), ack(4, 3));
        for (var ack : acks) queue.add(new Effect.Persist(null, List.of(), EntryId.ZERO, true, List.of(ack)));
        queue.writeNext();
        assertEquals(List.of(ack(3, 2), ack(4, 3)), queue.onPersisted(1).thenSend);
    }

    private static Message ack(long term, long index) {
        return new Message.AppendEntriesResponse(1, 2, term, index, false, EntryId.ZERO);
    }

    // The batch has only the snapshot record and the commit index that validates it, so a torn write cannot keep
    // anything else.
    @Test
    void restart_isWrittenInOrderAsSeparateBatch() {
        persist(new HardState(3, 1, 50), 51, 55);
        persist(new HardState(3, 1, 51), 56, 60);
        queue.restart(SNAPSHOT);
        persist(new HardState(3, 1, 52), 61, 62);
        assertEquals(5, written().entries().size());
        queue.onPersisted(1);
        assertEquals(5, written().entries().size());
        assertFalse(queue.onPersisted(2).restarts);
        var restart = written();
        assertEquals(List.of(), restart.entries());
        assertEquals(SNAPSHOT, restart.snapshot());
        assertEquals(new HardState(3, 1, 100), restart.hardState());
        var persisted = queue.onPersisted(3);
        assertTrue(persisted.restarts);
        assertEquals(SNAPSHOT, persisted.snapshot);
        assertEquals(2, written().entries().size());
    }

    // A lower commit index would invalidate the snapshot record (spec FM-29).
    @Test
    void afterRestart_savedCommitIndexNeverDecreases() {
        queue.onRecovered(new HardState(2, 1, 50), 0);
        queue.restart(SNAPSHOT);
        persist(new HardState(4, 2, 52), 61, 62);
        assertEquals(new HardState(2, 1, 100), written().hardState());
        queue.onPersisted(1);
        assertEquals(new HardState(4, 2, 100), written().hardState());
    }
}
