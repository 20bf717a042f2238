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

    /**
     * The kinds of faults. "This number" is the fault's argument. A fault ends when its cluster is healed, or after the
     * duration that the simulation has planned for it. "Counts" says when the simulation counts it as effective.
     */
    public enum Kind {
        /**
         * The process is killed with {@code kill -9}. It stays down until the cluster is healed; only a planned fault
         * restarts it soon after.
         */
        KILL,
        /** As {@link #KILL}, but the host loses power and unsynced data. Counts only if data was lost. */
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
        /**
         * The wall clock is set to this number of seconds after the true time. A planned fault instead moves it by this
         * number, and never sets it back.
         */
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
         * On the host's links, this number of a thousand messages are lost; others are duplicated or reordered. In a
         * planned fault, the argument also selects the links.
         */
        LOSSY,
        /** Messages on the links of {@link #LOSSY} take up to this number of milliseconds longer. */
        SLOW_NET,
        /**
         * Like {@link #SLOW_NET}, but only for the responses to appends, so that followers commit long before the
         * leader.
         */
        SLOW_ACKS,
        /** The leader transfers leadership, so that the host becomes the leader. Counts when that succeeds. */
        MOVE_LEADER,
        /** The host's member is removed. Counts when that is done. */
        MEMBER_LEAVES,
        /** A spare host joins with an empty disk, first as a learner if the argument is even. */
        MEMBER_JOINS,
        /**
         * The host's member is removed, and a new member joins on it, first as a learner if the argument is even. The
         * host stays down until the cluster is healed; only in a planned fault does the new member join at once.
         */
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
        /** The process is killed, and restarted only when the fault ends, even if the fault is planned. */
        OFF,
        /** All client calls to the host are lost; peer messages arrive. */
        DROP_CLIENT_CALLS,

        /** The process advertises a peer URL that leads nowhere, and restarts with the right one at the end. */
        ADDRESS_WRONG,
        /** The process restarts at a new peer address, and that of the next host restarts at its former one. */
        ADDRESS_REUSED,
        /** The process and that of the next host restart at each other's peer address. */
        ADDRESSES_SWAPPED,
        /** All processes restart at new peer addresses. */
        ADDRESSES_CHANGED,
        /**
         * The host's store is damaged. In the simulation, this number is the index of the kind of damage, the fault
         * waits until the cluster could repair it, and a running member scrubs its store when the fault ends.
         */
        STORE_DAMAGED,
        /**
         * The process runs only in a small part of each period of this number of milliseconds: 3 % in the simulation,
         * and 10 % in the benchmark.
         */
        SLOW_CPU,
        /** As {@link #SLOW_DISK}, but only for the WAL. */
        SLOW_WAL,
        /** The store applies no entry if this number is even, and completes no flush if it is odd. The WAL works. */
        STORE_HANGS,
        /** The links of {@link #LOSSY} carry only this number of kilobytes per second. */
        LOW_BANDWIDTH,
        /** This number of hosts after the host are told that its process is down, although it runs. */
        FALSE_ALARM,
        // The simulation plans these only for managed membership:

        /** The host loses power, and is not restarted. */
        PROCESS_DIES,
        /** The first host from this one on that is new, has died or was drained starts with the disk that it has. */
        PROCESS_STARTS,
        /** The process and this number of other voters get {@code SIGTERM}, and are restarted when the fault ends. */
        GRACEFUL_STOP,
        /** As {@link #OFF}, for all hosts of the host's zone. */
        ZONE_OFF,
        /** The operator drains the host's member. With argument 1, the drain is cancelled when the fault ends. */
        DRAIN,
        /** The operator pauses managed membership. */
        POLICY_PAUSED,
        /** The operator asks for this number of voters. */
        VOTERS_SET,
        /** The failure detector tells the lie with this index. */
        DETECTOR_LIES,
        /** Each membership change gets the simulation's {@code ChangeFault} with this index. */
        FAULT_IN_CHANGE,
        /**
         * Empty processes with the flags of all hosts start in a separate network. After half of the duration they
         * discover the first cluster. Counts if they all stop.
         */
        SECOND_CLUSTER,
        // Only in scenarios:

        /** The host's network cable is pulled, so that the packets of peers and clients are lost without an error. */
        UNPLUGGED,
        // Only in the benchmark of failures:

        /** As {@link #ISOLATE}, but only for this number of milliseconds at a time, with one second between. */
        FLAPPING,
        /** No write to the host's disk completes until the fault ends. */
        DISK_HANGS
    }
}
