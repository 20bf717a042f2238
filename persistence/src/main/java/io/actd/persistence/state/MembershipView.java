package io.actd.persistence.state;

import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.DowngradeInfo;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Members of the cluster as applied (spec cluster.md, FM-72, FM-73). Readable from any thread. */
public interface MembershipView {
    /** Ascending by id as unsigned numbers (spec M-1). */
    List<Member> all();

    @Nullable
    Member find(long memberId);

    boolean wasRemoved(long memberId);

    /**
     * The disk of each member, by member id, as far as the log names it; 0 while the cluster waits for the member's first disk.
     * Founders are not included.
     */
    Map<Long, Long> disks();

    /** Whether this learner is to become a voter as soon as it has caught up, without an order of the operator. */
    boolean isAutoPromote(long memberId);

    /** The version that the whole cluster speaks; null until decided (spec MT-17). */
    @Nullable
    ServerVersion version();

    /** As clients are told it, e.g. {@code 3.7.0}, or the target of a downgrade; null until decided. */
    default @Nullable String clusterVersion() {
        var downgrade = downgradeInfo();
        if (downgrade.getEnabled()) return downgrade.getTargetVersion();
        var version = version();
        return version == null ? null : version.toEtcdVersion();
    }

    /** Whether all members know this feature, and always will: only then may anything of it be proposed or sent. */
    default boolean allows(Feature feature) {
        var version = version();
        return version != null && version.has(feature);
    }

    /** e.g. {@code 3.6.0}; null below 3.6 (spec FM-68, MT-9). */
    @Nullable
    String storageVersion();

    /** The downgrade under way; the default instance if there is none (spec MT-16). */
    DowngradeInfo downgradeInfo();
}
