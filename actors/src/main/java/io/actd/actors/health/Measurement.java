package io.actd.actors.health;

import io.actd.actors.api.Problem;
import io.actd.persistence.backend.StoreDamage;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What one of a member's monitors has found. Monitors do not react to it, because {@link FitnessPolicy} decides. */
public sealed interface Measurement {
    /** How the store advances. The delays are in the member's own report. */
    record Progress(Set<Problem> problems) implements Measurement {}

    /**
     * How full the disks, the heap and the space quota are.
     *
     * @param problems the limits that are exceeded now
     * @param missingBytes the disk space that must be freed to have room to spare; 0 if there is such room
     * @param hasRoom whether the heap and the quota have room to spare
     * @param exemptLimitBytes what the commands that are exempt from NOSPACE may add together, including what they have
     *     added
     */
    record Space(Set<Problem> problems, long missingBytes, boolean hasRoom, long exemptLimitBytes)
            implements Measurement {}

    /**
     * Whether a store has damage that only a snapshot can repair.
     *
     * @param reason null if it has none
     * @param minIndex the index that a voter must have applied to supply the snapshot
     */
    record Damage(StoreDamage store, @Nullable String reason, long minIndex) implements Measurement {}
}
