package io.actd.actors.api;

import io.actd.protocol.EtcdError;
import org.jspecify.annotations.Nullable;

/** What can be wrong with a member, the most severe first (ADR 26). */
public enum Problem {
    /** Only a snapshot can make the store usable. */
    CORRUPT(0, "its store is corrupt", EtcdError.STORE_CORRUPT),
    AWAITS_REPAIR(1, "its next entry needs a corrupt record", EtcdError.STORE_CORRUPT),
    /** The key index was freed for that of a snapshot. */
    AWAITS_INSTALL(2, "it is installing a snapshot", EtcdError.INSTALLING_SNAPSHOT),
    /** The next writes may not fit. */
    FULL_DISK(3, "its disk is full", EtcdError.MEMBER_NO_SPACE),
    FULL_HEAP(4, "its heap is full", EtcdError.MEMBER_NO_SPACE),
    NO_ROOM_FOR_SNAPSHOT(5, "its disk has no room for a snapshot", EtcdError.MEMBER_NO_SPACE),
    LOW_HEAP(6, "its heap is nearly full", EtcdError.MEMBER_NO_SPACE),
    QUOTA(7, "its store has reached the space quota", EtcdError.MEMBER_NO_SPACE),
    /** It has no leader that hears it, although the other voters may have one. */
    CUT_OFF(8, "it cannot reach a leader", EtcdError.MEMBER_CUT_OFF),
    /** It applies entries only after their calls have timed out. */
    FAR_BEHIND(9, "its store is far behind", EtcdError.MEMBER_BEHIND),
    /** Its store or its WAL keeps it from applying any of the committed entries. */
    STALLED(10, "its store has stalled", EtcdError.MEMBER_BEHIND),
    /** A peer of a later release has announced a problem that this one lacks. It is assumed not to serve. */
    UNKNOWN(31, "it has an unknown problem", EtcdError.STORE_CORRUPT),
    /** Only the reads that need the damaged file fail. */
    DAMAGED_TABLE(11, "its store is corrupt", null),
    /** It has less free space than {@code --disk-reserve-bytes}. */
    LOW_DISK(12, "its disk is nearly full", null),
    /** One entry or one flush has taken so long that the member does not count as alive. */
    HUNG(13, "its store hangs", null),
    SLOW_CPU(14, "it gets too little CPU time", null),
    SLOW_STORE(15, "its store is slow", null),
    STOPPING(16, "it is stopping", null),
    /** This is no fault by itself, because all members have it during an election. */
    NO_LEADER(17, "it has no leader", null);

    /** Identifies the problem to peers, and must never change. */
    final int bit;

    private final String text;
    private final @Nullable EtcdError error;

    Problem(int number, String text, @Nullable EtcdError error) {
        this.bit = 1 << number;
        this.text = text;
        this.error = error;
    }

    /** Returns words about the member that can follow "because". */
    public String text() {
        return text;
    }

    /** Returns the error of the calls that the member cannot serve; null if it can serve all calls. */
    public @Nullable EtcdError error() {
        return error;
    }

    /** Returns whether the member is much slower than the others. */
    public boolean isSlowness() {
        return error == EtcdError.MEMBER_BEHIND || this == HUNG || this == SLOW_CPU || this == SLOW_STORE;
    }

    /** Returns whether the member itself is at fault, unlike one that is stopping or lacks a leader. */
    public boolean isFault() {
        return this != CUT_OFF && this != STOPPING && this != NO_LEADER;
    }
}
