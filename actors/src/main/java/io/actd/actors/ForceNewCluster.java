package io.actd.actors;

import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalRecovery;
import io.actd.protocol.wal.ConfChange;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.CommandPayload;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.statemachine.kv.RevisionJump;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a member into a single-member cluster after its peers were lost (spec OP-52). New committed conf changes remove
 * all other members and make this member a voter. Data and IDs are kept. The revision jumps, because the peers may have
 * acknowledged revisions that this member lacks.
 *
 * <p>The saved commit index may be behind the writes that were acknowledged, so the entries after it are committed too,
 * as a new leader would do. The exception is an uncommitted conf change, which might remove this member. It is
 * discarded with the entries after it. This member has acknowledged none of those, because it applies a conf change
 * only after saving its commit (ADR 24).
 *
 * @param snapshot the last entry in the store, if the log ends before it, as in a copy that was taken during writes
 * @param changes entries to append directly after those that are kept
 * @param hardState the hard state that commits them
 * @param discarded number of discarded entries
 * @param hasPeers whether the committed membership has other members
 */
record ForceNewCluster(
        @Nullable SnapshotMetadata snapshot,
        List<Entry> changes,
        HardState hardState,
        long discarded,
        boolean hasPeers) {
    private static final Logger log = LoggerFactory.getLogger(ForceNewCluster.class);

    static ForceNewCluster of(long self, WalRecovery recovered, StateMachine machine, long nowMillis) {
        var state = machine.view();
        long committed = Math.max(recovered.hardState().commitIndex(), state.appliedIndex());
        var snapshot = committed > recovered.lastIndex() ? machine.snapshotMetadata() : null;
        var others = new TreeSet<Long>(Long::compareUnsigned);
        state.members().all().forEach(member -> others.add(member.getID()));
        var removed = new HashSet<Long>();
        boolean learner = state.membership().learners().contains(self);
        long kept = Math.max(committed, recovered.lastIndex());
        for (var entry : recovered.entries()) {
            if (entry.type() != Entry.Type.CONF_CHANGE || entry.index() <= state.appliedIndex()) continue;
            if (entry.index() > committed) {
                kept = entry.index() - 1;
                break;
            }
            var change = ConfChanges.parse(entry.payload().bytes());
            others.add(change.getNodeId());
            if (change.getType() == ConfChange.Type.RemoveNode) removed.add(change.getNodeId());
            if (change.getNodeId() == self) learner |= change.getType() == ConfChange.Type.AddLearnerNode;
        }
        others.remove(self);

        long knownTerm = Math.max(recovered.hardState().currentTerm(), state.appliedTerm());
        long term = Incarnation.recoveryTerm(knownTerm, nowMillis);
        var changes = new ArrayList<Entry>();
        var jump = CommandPayload.of(new RevisionJump(nowMillis).request());
        changes.add(new Entry(term, kept + 1, Entry.Type.NORMAL, jump));
        for (long other : others) append(changes, kept, term, ConfChanges.remove(0, other));
        if (learner) append(changes, kept, term, ConfChanges.promote(0, self));
        return new ForceNewCluster(
                snapshot,
                changes,
                new HardState(term, 0, kept + changes.size()),
                Math.max(0, recovered.lastIndex() - kept),
                !removed.containsAll(others));
    }

    private static void append(List<Entry> changes, long kept, long term, byte[] change) {
        var payload = Payload.of(change);
        changes.add(new Entry(term, kept + changes.size() + 1, Entry.Type.CONF_CHANGE, payload));
    }

    /** Appends the changes, durably when this returns. After a crash, the whole procedure can be repeated. */
    void write(Wal wal) {
        log.atWarn()
                .addKeyValue("discarded-entries", discarded)
                .addKeyValue("membership-changes", changes.size() - 1)
                .log("forcing restart member");
        // The term comes first, because a torn write must not leave an entry of a later term than the hard state.
        var kept = new HardState(hardState.currentTerm(), 0, changes.getFirst().index() - 1);
        wal.append(new WalBatch(List.of(), kept, snapshot, true));
        wal.append(new WalBatch(changes, hardState, null, true));
    }
}
