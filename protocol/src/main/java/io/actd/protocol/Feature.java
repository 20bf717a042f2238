package io.actd.protocol;

import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.option.Options;
import java.util.EnumMap;
import java.util.Map;

/**
 * Behavior that a cluster enables only when all members support it: a new kind of replicated command, a changed effect
 * of an existing one, or a new peer message. This keeps the cluster working during a rolling upgrade.
 *
 * <p>Each constant is one level of the cluster's {@link ServerVersion}. Add new constants at the end, and never change
 * a level, because peers and logs identify features by it. When every member supports a feature, the leader raises the
 * cluster version through the log. From that entry on, {@code ClusterTable.allows} is permanently true on all members.
 *
 * <p>A feature that changes the effect of an entry stays for good, because a log of any release must be applied as that
 * release did. Any other one is deleted once all supported peers have it, so the levels have gaps.
 */
public enum Feature {
    /** What etcd has too, which every member supports. */
    ETCD(0, ""),
    /**
     * Entries carry the minimum TTL and the learner limit, and an added member is bound to its first disk. Earlier
     * entries, including those of a WAL that etcd wrote, are applied as etcd does.
     */
    LIMITS_IN_LOG(5, "0.1.0"),
    /** Entries carry times and request IDs, a lease records its grant, and the commands of the extensions exist. */
    EXTENSIONS(7, "0.1.0"),
    /** The results of writes are kept for longer, so that request IDs are accepted after a clock was set back. */
    CLOCK_CORRECTIONS(8, "0.2.0"),
    /** The history, the leases and the request IDs of a tenant are limited. */
    TENANT_QUOTAS(10, "0.2.0"),

    /** A cluster can be the standby of another one. */
    STANDBY(15, "0.5.0"),
    /**
     * A follower resends its proposals when the leader asks for that, so the leader may ignore them until then. A
     * resent batch may lack its first command.
     */
    REQUESTED_RESEND(16, "0.6.0"),

    /**
     * A member compresses the values in its blob files (ADR 19). Its peers do not notice that, but it could not be
     * rolled back afterwards.
     */
    COMPRESSED_VALUES(17, "0.6.0"),
    /** An entry can be exempt from the alarm NOSPACE. */
    NOSPACE_EXEMPTION(18, "0.6.0"),
    /** The state limits what the entries that are exempt from NOSPACE may add. */
    EXEMPT_USAGE(19, "0.7.0"),

    /** The revision can jump after a recovery, and the skipped revisions count as compacted (ADR 30). */
    REVISION_JUMP(20, "0.7.0"),

    /**
     * A standby that is seeded again records its first incarnation in {@code disk.json}, and tells its peers (ADR 8).
     * An earlier release takes that file for corrupt.
     */
    INCARNATION_ORIGIN(21, "0.7.0"),

    /** A snapshot for a follower has compressed values as the sender's store has them. */
    COMPRESSED_SNAPSHOTS(22, "0.7.0"),

    /** A token can be revoked. */
    LOGOUT(23, "0.7.0"),

    /** A role can carry a right, such as that to take a backup. */
    RIGHTS(24, "0.7.0"),

    /** An entry can name the roles of a caller whom an outside issuer has authenticated. */
    EXTERNAL_USERS(25, "0.7.0");

    private final int level;
    private final String since;

    Feature(int level, String since) {
        this.level = level;
        this.since = since;
    }

    /** Returns this feature's level in {@link ServerVersion}. */
    public int level() {
        return level;
    }

    /** Returns the first release that has this feature. */
    public String since() {
        return since;
    }

    /**
     * Returns the feature that introduced a command. A member does not propose the command until the cluster allows
     * that feature, because an older member would stop at its entry. A new command must therefore name a feature that
     * no release has yet.
     */
    public static Feature of(InternalRaftRequest.CommandCase command) {
        return Commands.FEATURES.getOrDefault(command, ETCD);
    }

    /** Has the options of {@code command.proto}. A separate class, so that clients do not load its descriptors. */
    private static final class Commands {
        static final Map<InternalRaftRequest.CommandCase, Feature> FEATURES =
                new EnumMap<>(InternalRaftRequest.CommandCase.class);

        static {
            for (var field : InternalRaftRequest.getDescriptor().getFields()) {
                var name = field.getOptions().getExtension(Options.feature);
                if (name.isEmpty()) continue;
                FEATURES.put(InternalRaftRequest.CommandCase.forNumber(field.getNumber()), valueOf(name));
            }
        }
    }

    /** Returns the newest feature of this build. */
    static Feature latest() {
        return values()[values().length - 1];
    }
}
