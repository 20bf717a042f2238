package io.actd.simulation.fault;

import java.util.EnumSet;
import java.util.Set;

/**
 * One planned fault.
 *
 * @param atNanos time of its begin
 * @param host number of the machine that it hits, from 0; {@link #LEADER} for the leader at that time
 * @param durationNanos duration
 * @param argument its strength; the meaning depends on the kind
 */
public record Fault(long atNanos, Kind kind, int host, long durationNanos, int argument) {
    public static final int LEADER = -1;

    private static final Set<Kind> NEEDS_PEERS = EnumSet.range(Kind.ISOLATE, Kind.MOVE_LEADER);

    public enum Kind {
        /** The process is killed with {@code kill -9}, and started again soon after. */
        KILL,
        /** The machine loses power and unsynced data. Counts only if data were lost. */
        POWER_LOSS,
        /** All machines lose power at once. Counts only if one of them lost data. */
        POWER_LOSS_OF_ALL,
        /** The process dies when it next reaches the failpoint with this number. With even numbers it also loses power. */
        CRASH_AT_FAILPOINT,
        /**
         * The process dies at the disk's operation with this number, counted from the empty disk: during a first start, now or
         * when the machine next has an empty disk. With even numbers it also loses power.
         */
        CRASH_IN_FIRST_START,
        /** The process stands still ({@code SIGSTOP}). */
        PAUSE,
        /** Syncs take up to this number of milliseconds longer. */
        SLOW_DISK,
        /** The wall clock jumps by this number of seconds. */
        CLOCK_JUMP,
        /** The process starts again with a clock that is too fast or slow by this number of thousandths. */
        CLOCK_DRIFT,
        /** All messages to and from the machine are lost. */
        ISOLATE,
        /** All messages to the machine are lost. */
        ISOLATE_INBOUND,
        /** All messages from the machine are lost. */
        ISOLATE_OUTBOUND,
        /**
         * Messages between the machine and its neighbour are lost. With argument 1 only those from the machine to the neighbour,
         * with 2 only those from the neighbour to the machine.
         */
        DISCONNECT_PAIR,
        /**
         * All messages between two sides are lost. One side is the machine with those machines behind it whose bits are set in
         * the argument; the other side is the rest.
         */
        SPLIT,
        /** As {@link #SPLIT}, but only messages from the machine's side are lost. */
        SPLIT_ONE_WAY,
        /** Members receive messages only from their two neighbours; if the argument is odd, only from the one before. */
        RING,
        /** On {@link AffectedLinks some links}, this number of a thousand messages are lost; some come twice or overtake others. */
        LOSSY,
        /** Messages on {@link AffectedLinks some links} take up to this number of milliseconds longer. */
        SLOW_NET,
        /** The leader hands leadership to the machine. Counts when the machine leads. */
        MOVE_LEADER,
        /** The machine's member is removed. Counts when that is done. */
        MEMBER_LEAVES,
        /** A spare machine joins with an empty disk, first as a learner if the argument is even. */
        MEMBER_JOINS,
        /** The machine's member is removed, and a new member joins on it, first as a learner if the argument is even. */
        MEMBER_REPLACED,
        /** This number of a thousand operations of the disk fail. Counts when the member has stopped because of it. */
        DISK_ERRORS,
        /** The disk has only this number of free bytes. */
        DISK_FULL,
        /** The process ends, and a bit of its files is flipped. Counts when the member refuses to start with them. */
        FLIPPED_BIT,
        /** The machine's disk is replaced by an empty one for good. Counts when its member votes again. */
        DISK_LOST,
        /**
         * The disks of a majority are replaced by empty ones for a while; then all machines have their own disks again.
         */
        DISKS_MISSING,
        /**
         * The machine's disk is reset to its content at the begin of the fault. Counts when its member votes again. Only the
         * leader knows which acknowledged entries are lost, so the leader must not end meanwhile.
         */
        DISK_ROLLBACK,
        /** A second process runs with a copy of the machine's disk, at another address. */
        DISK_CLONED,
        /** The process ends, and is started again only after the duration. */
        OFF,
        /** All calls of clients to the machine are lost; messages of other members arrive. */
        DROP_CLIENT_CALLS
    }

    /** True if the fault makes sense in a cluster of one member. */
    boolean fitsOneMember() {
        return !NEEDS_PEERS.contains(kind)
                && kind != Kind.DISK_LOST
                && kind != Kind.DISKS_MISSING
                && kind != Kind.DISK_CLONED
                && kind != Kind.DISK_ROLLBACK;
    }

    /** The same fault at another machine. */
    Fault onHost(int newHost) {
        return new Fault(atNanos, kind, newHost, durationNanos, argument);
    }

    /** The same fault with another strength. */
    Fault withArgument(int newArgument) {
        return new Fault(atNanos, kind, host, durationNanos, newArgument);
    }

    /** The same fault, {@code nanos} later. */
    Fault delayedBy(long nanos) {
        return new Fault(atNanos + nanos, kind, host, durationNanos, argument);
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
