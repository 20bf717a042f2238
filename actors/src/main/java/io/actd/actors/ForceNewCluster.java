package io.actd.actors;

import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalRecovery;
import io.actd.protocol.wal.ConfChange;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.cluster.ConfChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Turns a member into a single-member cluster after its peers were lost (spec OP-52). Entries that are not known to be
 * committed are discarded. New committed conf changes remove all other members and make this member a voter. Data and
 * IDs are kept.
 *
 * @param snapshot the last entry in the store, if the log ends before it, as in a copy that was taken during writes
 * @param changes entries to append directly after the committed ones
 * @param hardState the hard state that commits them
 * @param discarded number of discarded entries
 */
record ForceNewCluster(@Nullable SnapshotMetadata snapshot, List<Entry> changes, HardState hardState, long discarded) {
    private static final Logger log = LoggerFactory.getLogger(ForceNewCluster.class);

    static ForceNewCluster of(long self, WalRecovery recovered, StateMachine state) {
        long committed = Math.max(recovered.hardState().commitIndex(), state.appliedIndex());
        var snapshot = committed > recovered.lastIndex() ? state.snapshotMetadata() : null;
        var others = new TreeSet<Long>(Long::compareUnsigned);
        state.members().all().forEach(member -> others.add(member.getID()));
        boolean learner = state.membership().learners().contains(self);
        for (var entry : recovered.entries()) {
            if (entry.type() != Entry.Type.CONF_CHANGE) continue;
            if (entry.index() <= state.appliedIndex() || entry.index() > committed) continue;
            var change = ConfChanges.parse(entry.payload().bytes());
            others.add(change.getNodeId());
            if (change.getNodeId() == self) learner |= change.getType() == ConfChange.Type.AddLearnerNode;
        }
        others.remove(self);

        // The last term can be reused: no other member is left that could have conflicting entries in it.
        long term = Math.max(1, Math.max(recovered.hardState().currentTerm(), state.appliedTerm()));
        var changes = new ArrayList<Entry>();
        for (long other : others) append(changes, committed, term, ConfChanges.remove(0, other));
        if (learner) append(changes, committed, term, ConfChanges.promote(0, self));
        return new ForceNewCluster(
                snapshot,
                changes,
                new HardState(term, 0, committed + changes.size()),
                Math.max(0, recovered.lastIndex() - committed));
    }

    private static void append(List<Entry> changes, long committed, long term, byte[] change) {
        var payload = Payload.of(change);
        changes.add(new Entry(term, committed + changes.size() + 1, Entry.Type.CONF_CHANGE, payload));
    }

    /** Appends the changes, durably when this returns; repeating it changes nothing. */
    void write(Wal wal) {
        log.atWarn()
                .addKeyValue("discarded-entries", discarded)
                .addKeyValue("membership-changes", changes.size())
                .log("forcing restart member");
        if (snapshot != null) {
            var committed = new HardState(hardState.currentTerm(), 0, snapshot.index());
            wal.append(new WalBatch(List.of(), committed, snapshot, true));
        }
        // Without changes this member is the only voter already, and commits the rest of its log itself.
        if (!changes.isEmpty()) wal.append(new WalBatch(changes, hardState, null, true));
    }
}
