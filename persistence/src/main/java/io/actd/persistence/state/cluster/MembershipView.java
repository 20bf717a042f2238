package io.actd.persistence.state.cluster;

import io.actd.protocol.Feature;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.DowngradeInfo;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The applied members and versions of the cluster (spec cluster.md, FM-72, FM-73). Readable from any thread. */
public interface MembershipView {
    /** Returns the members in ascending order of their unsigned ids (spec M-1). */
    List<Member> all();

    /** Returns the member with this id, or null if there is none. */
    @Nullable
    Member find(long memberId);

    /** Returns whether this id belonged to a removed member, and so can never be used again. */
    boolean wasRemoved(long memberId);

    /**
     * Returns the disk ids that the log records, by member id; 0 while the cluster waits for a member's first disk.
     * Initial members are not included.
     */
    Map<Long, Long> disks();

    /** Returns whether this learner is promoted automatically as soon as it has caught up. */
    boolean isAutoPromote(long memberId);

    /** Returns the version that all members support, or null until it is decided (spec MT-17). */
    @Nullable
    ServerVersion version();

    /**
     * Returns the version reported to clients, such as {@code 3.7.0}, or the target of a downgrade. Null until it is
     * decided.
     */
    default @Nullable String clusterVersion() {
        var downgrade = downgradeInfo();
        if (downgrade.getEnabled()) return downgrade.getTargetVersion();
        var version = version();
        return version == null ? null : version.toEtcdVersion();
    }

    /**
     * Returns whether all members support a feature, now and in the future. Only then may it be used in proposals or
     * peer messages.
     */
    default boolean allows(Feature feature) {
        var version = version();
        return version != null && version.has(feature);
    }

    /** Returns the storage version, such as {@code 3.6.0}, or null below 3.6 (spec FM-68, MT-9). */
    @Nullable
    String storageVersion();

    /** Returns the downgrade in progress, or the default instance if there is none (spec MT-16). */
    DowngradeInfo downgradeInfo();
}
