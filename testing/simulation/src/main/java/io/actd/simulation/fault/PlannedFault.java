package io.actd.simulation.fault;

import io.actd.testkit.fault.Fault.Kind;
import java.util.EnumSet;
import java.util.Set;

/**
 * A fault in a plan. It begins at a fixed time, and ends by itself.
 *
 * @param atNanos its start in virtual time
 * @param host the index of the target host; {@link #LEADER} for the leader at that time
 * @param durationNanos how long it lasts, for kinds that have a duration
 * @param argument its strength; the meaning depends on the kind
 */
public record PlannedFault(long atNanos, Kind kind, int host, long durationNanos, int argument) {
    /** The value of {@link #host} for whichever host is leader when the fault starts. */
    public static final int LEADER = -1;

    private static final Set<Kind> NEEDS_PEERS = EnumSet.range(Kind.ISOLATE, Kind.MOVE_LEADER);

    /** Returns whether the fault applies to a single-member cluster. */
    boolean fitsOneMember() {
        return !NEEDS_PEERS.contains(kind)
                && kind != Kind.DISK_LOST
                && kind != Kind.DISKS_MISSING
                && kind != Kind.DISK_CLONED
                && kind != Kind.DISK_ROLLBACK;
    }

    PlannedFault withKind(Kind newKind) {
        return new PlannedFault(atNanos, newKind, host, durationNanos, argument);
    }

    PlannedFault onHost(int newHost) {
        return new PlannedFault(atNanos, kind, newHost, durationNanos, argument);
    }

    PlannedFault withArgument(int newArgument) {
        return new PlannedFault(atNanos, kind, host, durationNanos, newArgument);
    }

    PlannedFault lasting(long nanos) {
        return new PlannedFault(atNanos, kind, host, nanos, argument);
    }

    PlannedFault delayedBy(long nanos) {
        return new PlannedFault(atNanos + nanos, kind, host, durationNanos, argument);
    }

    @Override
    public String toString() {
        return "%.3fs %s %s for %.3fs (%d)"
                .formatted(
                        atNanos / 1e9,
                        kind,
                        host == LEADER ? "leader" : "m" + (host + 1),
                        durationNanos / 1e9,
                        argument);
    }
}
