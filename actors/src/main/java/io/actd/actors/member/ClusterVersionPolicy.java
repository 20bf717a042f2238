package io.actd.actors.member;

import io.actd.protocol.ServerVersion;
import java.util.Collection;
import java.util.Comparator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides the cluster's version from the versions of its members (spec OP-53, MT-17): it is the lowest of them, and never goes
 * back. While a member's version is unknown, a cluster without a version gets the lowest there is.
 */
final class ClusterVersionPolicy {
    private ClusterVersionPolicy() {}

    /**
     * The version the cluster is to have from now on; null to leave it as it is.
     *
     * @param current the present version of the cluster, null if none was decided yet
     * @param members the versions of all members, this one included; null for each that is not known
     */
    static @Nullable ServerVersion of(@Nullable ServerVersion current, Collection<@Nullable ServerVersion> members) {
        boolean allKnown = members.stream().allMatch(Objects::nonNull);
        if (!allKnown) return current == null ? ServerVersion.LOWEST : null;
        var lowest = members.stream()
                .map(Objects::requireNonNull)
                .min(Comparator.naturalOrder())
                .orElseThrow();
        if (current == null) return lowest;
        return lowest.major() == current.major() && lowest.compareTo(current) > 0 ? lowest : null;
    }
}
