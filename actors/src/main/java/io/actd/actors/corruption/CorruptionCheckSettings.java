package io.actd.actors.corruption;

import java.time.Duration;

/**
 * When a member looks for corrupt stores.
 *
 * @param beforeServing whether it compares its store with those of the others before it serves clients (spec OP-101)
 * @param periodicInterval how often the leader compares the stores of all members (spec OP-102); 0: never
 * @param compactHashInterval how often the leader compares the hashes that compactions left behind, which costs nothing
 *     (spec OP-103); 0: never
 */
public record CorruptionCheckSettings(boolean beforeServing, Duration periodicInterval, Duration compactHashInterval) {
    public static final CorruptionCheckSettings NONE = new CorruptionCheckSettings(false, Duration.ZERO, Duration.ZERO);
}
