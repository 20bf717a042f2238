package io.actd.multijvm.cluster;

import java.util.EnumMap;
import java.util.Map;

/** Counts the faults and administrative changes that took effect; safe for use by many threads. */
final class FaultCounters {
    /** A kind of fault or change. */
    enum Kind {
        KILL("killed"),
        KILL_IN_CHECKPOINT("crashed while writing an index checkpoint"),
        KILL_IN_TRANSFER("crashed while receiving a snapshot"),
        ADDRESS_CHANGED("peer address changed or wrong"),
        POWER_LOST("power lost"),
        POWER_LOST_EVERYWHERE("power lost everywhere"),
        STOP("stopped"),
        PAUSE("paused"),
        PARTITION("network cut"),
        PACKETS_LOST("packets lost or late"),
        LEADER_MOVED("leadership moved"),
        DISK_FULL("disk full"),
        DISK_ERRORS("disk failing"),
        DISK_SLOW("disk slow"),
        DISK_LOST("disk lost"),
        WAL_CORRUPTED("bits flipped in logs and stores"),
        CLOCK_JUMP("clock wrong"),
        WIPE("disk emptied"),
        REMOVE("member removed"),
        ADD("member added");

        private final String row;

        Kind(String row) {
            this.row = row;
        }

        /** The row of the totals of {@code testing/soak} that counts it. */
        String row() {
            return row;
        }
    }

    private final Map<Kind, Integer> seen = new EnumMap<>(Kind.class); // guarded by this

    synchronized void record(Kind kind) {
        seen.merge(kind, 1, Integer::sum);
    }

    synchronized void reset() {
        seen.clear();
    }

    synchronized Map<Kind, Integer> counts() {
        return new EnumMap<>(seen);
    }
}
