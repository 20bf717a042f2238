package io.actd.raft;

import java.util.List;

/**
 * The durable state from which a member starts.
 *
 * @param hardState the last saved hard state
 * @param snapshot the snapshot after which the log starts
 * @param entries all entries after the snapshot, with consecutive indices
 * @param membership as of {@code appliedIndex}
 * @param appliedIndex last index in the state machine, at least the snapshot index; entries up to it count as committed
 */
public record RecoveredState(
        HardState hardState,
        SnapshotMetadata snapshot,
        List<Entry> entries,
        Membership membership,
        long appliedIndex) {}
