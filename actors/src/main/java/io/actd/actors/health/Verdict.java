package io.actd.actors.health;

import io.actd.actors.api.Fitness;
import io.actd.actors.api.MemberEvent.TransferReason;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What {@link FitnessPolicy} has decided for a member.
 *
 * @param fitness what it serves, and what it announces to its peers
 * @param handover null unless it should hand over the leadership
 * @param sinceNanos since when each condition has held. Only the next decision needs it
 */
public record Verdict(
        Fitness fitness, @Nullable Handover handover, Alarm alarm, Repair repair, Map<Condition, Long> sinceNanos) {
    /** The verdict before the first decision. */
    public static final Verdict INITIAL = new Verdict(Fitness.WELL, null, Alarm.KEEP, Repair.WAIT, Map.of());

    /** The leadership should go to one of these voters. */
    public record Handover(Set<Long> candidates, TransferReason reason) {}

    /** What to do with the alarm NOSPACE. */
    public enum Alarm {
        KEEP,
        RAISE,
        CLEAR
    }

    /** What to do with a store that only a snapshot can repair (ADR 25). */
    public enum Repair {
        /** There is no such damage, or another voter may still report an intact store. */
        WAIT,
        /** Give up the store, so that Raft replaces it. */
        REPLACE,
        /** Serve from the damaged store, because no voter can replace it. */
        KEEP_DAMAGED
    }

    /** The conditions whose duration matters. */
    enum Condition {
        RUNNING,
        LEADING,
        LEADERLESS,
        LEADER_ELSEWHERE,
        RECONNECTED,
        SLOWER,
        SLOW,
        FAST,
        BEHIND,
        BLOCKED,
        ROOM,
        DAMAGE_KNOWN,
        DAMAGE_ANNOUNCED,
        NO_SOURCE
    }
}
