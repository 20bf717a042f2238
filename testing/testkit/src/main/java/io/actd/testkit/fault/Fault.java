package io.actd.testkit.fault;

/**
 * A fault that lasts until its {@link Cluster} is healed.
 *
 * @param argument its strength; the meaning depends on the kind
 */
public record Fault(Kind kind, Target target, int argument) {
    /** A fault of a kind that has no argument. */
    public Fault(Kind kind, Target target) {
        this(kind, target, 0);
    }

    /** The members that get a fault. They are selected when it is injected. */
    public enum Target {
        LEADER,
        /** A follower that has no fault yet. */
        FOLLOWER,
        /** The member that was started first, whatever its role. */
        FIRST,
        SECOND,
        THIRD,
        /** All members at once, or all links between them. */
        ALL
    }

    /** The kinds of faults. "This number" is the fault's argument. */
    public enum Kind {
        /** The process is killed with {@code kill -9}, and restarted soon after. */
        KILL,
        /** The host loses power and unsynced data. Counts only if data was lost. */
        POWER_LOSS,
        /** All hosts lose power at once. Counts only if one of them lost data. */
        POWER_LOSS_OF_ALL,
        /**
         * The process crashes when it next reaches the failpoint whose index is half this number. With an even number
         * the host also loses power.
         */
        CRASH_AT_FAILPOINT,
        /**
         * The process crashes at the disk operation with this number, counted from the empty disk: during a first
         * start, now or when the host next has an empty disk. With an even number the host also loses power.
         */
        CRASH_IN_FIRST_START,
        /** The process is paused ({@code SIGSTOP}). */
        PAUSE,
        /** Syncs take up to this number of milliseconds longer. */
        SLOW_DISK,
        /** The wall clock jumps by this number of seconds. */
        CLOCK_JUMP,
        /** The process restarts with a clock that is fast or slow by this number of thousandths. */
        CLOCK_DRIFT,
        /** All messages to and from the host are lost. */
        ISOLATE,
        /** All messages to the host are lost. */
        ISOLATE_INBOUND,
        /** All messages from the host are lost. */
        ISOLATE_OUTBOUND,
        /**
         * Messages between the host and its neighbour are lost. With argument 1 only those from the host to the
         * neighbour, with 2 only those from the neighbour to the host.
         */
        DISCONNECT_PAIR,
        /**
         * All messages between two sides are lost. One side is the host plus those hosts after it whose bits are set in
         * the argument; the other side is the rest.
         */
        SPLIT,
        /** As {@link #SPLIT}, but only messages from the host's side are lost. */
        SPLIT_ONE_WAY,
        /**
         * Members receive messages only from their two neighbours; if the argument is odd, only from their predecessor.
         */
        RING,
        /**
         * On some links, this number of a thousand messages are lost; others are duplicated or
         * reordered.
         */
        LOSSY,
        /** Messages on some links take up to this number of milliseconds longer. */
        SLOW_NET,
        /**
         * Like {@link #SLOW_NET}, but only for the responses to appends, so that followers commit long before the
         * leader.
         */
        SLOW_ACKS,
        /** The leader transfers leadership to the host. Counts when the transfer succeeds. */
        MOVE_LEADER,
        /** The host's member is removed. Counts when that is done. */
        MEMBER_LEAVES,
        /** A spare host joins with an empty disk, first as a learner if the argument is even. */
        MEMBER_JOINS,
        /** The host's member is removed, and a new member joins on it, first as a learner if the argument is even. */
        MEMBER_REPLACED,
        /** This number of a thousand disk operations fail. Counts when the member has exited because of it. */
        DISK_ERRORS,
        /** The disk has only this number of free bytes. */
        DISK_FULL,
        /**
         * The process is stopped, and a bit in its files is flipped. Counts when the member fails to start with them.
         */
        FLIPPED_BIT,
        /** The host's disk is permanently replaced by an empty one. Counts when its member votes again. */
        DISK_LOST,
        /** The disks of a majority are temporarily replaced by empty ones; then all hosts get their own disks back. */
        DISKS_MISSING,
        /**
         * The host's disk is rolled back to its content at the start of the fault. Counts when its member votes again.
         * Only the leader knows which acknowledged entries are lost, so the leader must not change meanwhile.
         */
        DISK_ROLLBACK,
        /** A second process runs with a copy of the host's disk, at another address. */
        DISK_CLONED,
        /** The process is killed, and restarted only after the duration. */
        OFF,
        /** All client calls to the host are lost; peer messages arrive. */
        DROP_CLIENT_CALLS,

        /**
         * The process advertises a peer URL that leads nowhere, and is restarted with the right one after the duration.
         */
        ADDRESS_WRONG,
        /** The process restarts at a new peer address, and that of the next host restarts at its former one. */
        ADDRESS_REUSED,
        /** The process and that of the next host restart at each other's peer address. */
        ADDRESSES_SWAPPED,
        /** All processes restart at new peer addresses. */
        ADDRESSES_CHANGED,
        /**
         * The host's store gets the kind of damage with this index, or soon after if the cluster could not heal it now.
         * A running member scrubs its store after the duration.
         */
        STORE_DAMAGED,
        /** The process runs only in the first 3 % of each period of this number of milliseconds. */
        SLOW_CPU,
        /** As {@link #SLOW_DISK}, but only for the WAL. */
        SLOW_WAL,
        /** The store applies no entry if this number is even, and completes no flush if it is odd. The WAL works. */
        STORE_HANGS,
        /** Some links carry only this number of kilobytes per second. */
        LOW_BANDWIDTH,
        /** This number of hosts after the host are told that its process is down, although it runs. */
        FALSE_ALARM,
        // Only with managed membership:

        /** The host loses power, and is not restarted. */
        PROCESS_DIES,
        /** The first host from this one on that is new, has died or was drained starts with the disk that it has. */
        PROCESS_STARTS,
        /**
         * The process and this number of other voters get {@code SIGTERM} together, and are restarted after the
         * duration.
         */
        GRACEFUL_STOP,
        /** As {@link #OFF}, for all hosts of the host's zone. */
        ZONE_OFF,
        /** The operator drains the host's member. With argument 1, the drain is cancelled after the duration. */
        DRAIN,
        /** The operator pauses managed membership. */
        POLICY_PAUSED,
        /** The operator asks for this number of voters. */
        VOTERS_SET,
        /** The failure detector tells the lie with this index. */
        DETECTOR_LIES,
        /** Each membership change within the duration gets the fault with this index. */
        FAULT_IN_CHANGE,
        /**
         * Empty processes with the flags of all hosts start in a separate network. After half of the duration they
         * discover the first cluster. Counts if they all stop.
         */
        SECOND_CLUSTER,
        // Only in scenarios:

        /** The host's network cable is pulled, so that the packets of peers and clients are lost without an error. */
        UNPLUGGED
    }
}
