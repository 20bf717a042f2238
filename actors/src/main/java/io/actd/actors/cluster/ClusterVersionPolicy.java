package io.actd.actors.cluster;

import io.actd.protocol.ServerVersion;
import java.util.Collection;
import java.util.Collections;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Derives the cluster version from the members' versions (spec OP-53, MT-17): it is the lowest of them, and never
 * decreases. While any member's version is unknown, a cluster without a version gets {@link ServerVersion#LOWEST}.
 */
final class ClusterVersionPolicy {
    private ClusterVersionPolicy() {}

    /**
     * Returns the new cluster version, or null to leave it unchanged.
     *
     * @param current the current cluster version; null if none was set yet
     * @param members the versions of all members, including this one; null for each unknown version
     */
    static @Nullable ServerVersion of(@Nullable ServerVersion current, Collection<@Nullable ServerVersion> members) {
        boolean allKnown = members.stream().allMatch(Objects::nonNull);
        if (!allKnown) return current == null ? ServerVersion.LOWEST : null;
        var lowest = Collections.min(members);
        if (current == null) return lowest;
        return lowest.major() == current.major() && lowest.compareTo(current) > 0 ? lowest : null;
    }
}
