package io.actd.raft;

import java.util.List;

/**
 * The state from which a member starts.
 *
 * @param hardState the last saved one
 * @param snapshot the snapshot mark behind which the log starts
 * @param entries everything behind the mark, without gap
 * @param membership as of {@code appliedIndex}
 * @param appliedIndex last index that the state machine holds, at least the mark; entries up to it count as committed
 */
public record RecoveredState(
        HardState hardState,
        SnapshotMetadata snapshot,
        List<Entry> entries,
        Membership membership,
        long appliedIndex) {}
