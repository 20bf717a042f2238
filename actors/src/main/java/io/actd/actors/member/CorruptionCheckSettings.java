package io.actd.actors.member;

import java.time.Duration;

/**
 * When a member checks for corrupt stores.
 *
 * @param beforeServing whether it compares its store with its peers' before it serves clients (spec OP-101)
 * @param periodicInterval how often the leader compares the stores of all members (spec OP-102); zero disables it
 * @param compactHashInterval how often the leader compares the hashes that compactions recorded, which needs no extra
 *     reads (spec OP-103); zero disables it
 */
public record CorruptionCheckSettings(boolean beforeServing, Duration periodicInterval, Duration compactHashInterval) {
    public static final CorruptionCheckSettings NONE = new CorruptionCheckSettings(false, Duration.ZERO, Duration.ZERO);
}
