package io.actd.actors.member;

import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The configuration of one member, created with {@link #builder}. IDs and initial members are already computed
 * (spec OP-38).
 *
 * @param self this member's ID, name, peer URLs and client URLs
 * @param start how to start; once there is a WAL, only {@code FORCE_NEW_CLUSTER} has an effect
 * @param initialMembers the members that bootstrap the cluster or, when joining, its current members; includes this
 *     member; sorted by ID; used only until the log provides the membership
 * @param dataDir the directory that contains {@code member/}
 * @param walDir the directory of the WAL
 * @param maxWals WAL segments to retain; 0 for all
 * @param heartbeat the duration of one tick
 * @param electionTimeout a multiple of {@code heartbeat}
 * @param preVote whether an election starts with a pre-vote (thesis §9.6)
 * @param initialTickAdvance whether to shorten the first election timeout if there is no member to wait for
 *     (spec operations.md §2.1)
 * @param snapshotCount applied entries between two snapshots
 * @param catchupEntries entries retained for slow followers
 * @param quotaBytes the effective space quota; 0 or less for none
 * @param diskReserveBytes free space on the disks of the store and the WAL below which this member raises NOSPACE;
 *     0 for none
 * @param maxRequestBytes size of the largest replicated command
 * @param watchProgressInterval interval of progress notifications (spec W-21)
 * @param leaseCheckpointInterval how often the remaining TTL of long leases is replicated (spec L-7); zero disables it
 * @param flushInterval the longest time for which applied records stay only in the write buffer and in the WAL
 * @param compactionBatchLimit records deleted per compaction batch
 * @param compactionPause pause between compaction batches
 * @param serverVersion this member's version in {@code ServerVersion} format; the cluster version derives from it
 */
public record MemberConfig(
        Member self,
        long clusterId,
        Start start,
        List<Member> initialMembers,
        Path dataDir,
        Path walDir,
        int maxWals,
        Duration heartbeat,
        Duration electionTimeout,
        boolean preVote,
        boolean initialTickAdvance,
        long snapshotCount,
        long catchupEntries,
        long quotaBytes,
        long diskReserveBytes,
        int maxRequestBytes,
        Duration watchProgressInterval,
        Duration leaseCheckpointInterval,
        Duration flushInterval,
        int compactionBatchLimit,
        Duration compactionPause,
        AutoCompaction autoCompaction,
        Reconfiguration reconfiguration,
        String serverVersion,
        CorruptionCheckSettings corruptionChecks) {

    /** How a member starts. */
    public enum Start {
        /** With the other initial members, which all write the same first log entries (spec FM-20). */
        BOOTSTRAP,
        /** In a running cluster that has added it, with an empty log that the leader fills (spec OP-35). */
        JOIN,
        /** After a disaster: keeps the data and removes all peers (spec OP-52). Without a WAL, same as BOOTSTRAP. */
        FORCE_NEW_CLUSTER
    }

    /**
     * Restrictions on membership changes.
     *
     * @param strict whether to reject changes that would leave the cluster without a quorum (spec OP-56, M-7)
     * @param maxLearners maximum number of learners (spec M-5)
     * @param autoJoin whether this process joins its cluster without an operator, and may do so again after it was removed
     * @param zone the failure domain of this member; empty if it has none
     */
    public record Reconfiguration(boolean strict, int maxLearners, boolean autoJoin, String zone) {
        public static final Reconfiguration DEFAULTS = new Reconfiguration(true, 1);

        /** Creates the settings of manual membership. */
        public Reconfiguration(boolean strict, int maxLearners) {
            this(strict, maxLearners, false, "");
        }
    }

    /** How much history automatic compaction retains (spec C-7, OP-93). */
    public sealed interface AutoCompaction {
        /** Only clients compact. */
        enum Off implements AutoCompaction {
            INSTANCE
        }

        /** Retains the revisions of this period. */
        record Periodic(Duration retention) implements AutoCompaction {}

        /** Retains this number of revisions. */
        record Revisions(long retention) implements AutoCompaction {}
    }

    /** Returns the request timeout, T in the spec: 5 s + 2 × election timeout (spec OP-61). */
    public Duration requestTimeout() {
        return Duration.ofSeconds(5).plus(electionTimeout.multipliedBy(2));
    }

    /** Returns the minimum lease TTL: 1.5 election timeouts, rounded up (spec L-2). */
    public long minLeaseTtlSeconds() {
        return (electionTimeout.toMillis() * 3 / 2 + 999) / 1000;
    }

    /** Returns a builder whose defaults bootstrap a single-member cluster. */
    public static Builder builder(Member self, long clusterId, Path dataDir) {
        return new Builder(self, clusterId, dataDir);
    }

    /** Returns the same settings for another member or cluster. */
    public MemberConfig withIdentity(Member self, long clusterId, Start start, List<Member> initialMembers) {
        return new MemberConfig(
                self,
                clusterId,
                start,
                initialMembers,
                dataDir,
                walDir,
                maxWals,
                heartbeat,
                electionTimeout,
                preVote,
                initialTickAdvance,
                snapshotCount,
                catchupEntries,
                quotaBytes,
                diskReserveBytes,
                maxRequestBytes,
                watchProgressInterval,
                leaseCheckpointInterval,
                flushInterval,
                compactionBatchLimit,
                compactionPause,
                autoCompaction,
                reconfiguration,
                serverVersion,
                corruptionChecks);
    }

    /** Sets the components of a {@link MemberConfig} by name. */
    public static final class Builder {
        private final Member self;
        private final long clusterId;
        private Start start = Start.BOOTSTRAP;
        private List<Member> initialMembers;
        private final Path dataDir;
        private Path walDir;
        private int maxWals = 5;
        private Duration heartbeat = Duration.ofMillis(100);
        private Duration electionTimeout = Duration.ofSeconds(1);
        private boolean preVote = true;
        private boolean initialTickAdvance = true;
        private long snapshotCount = 10_000;
        private long catchupEntries = 5000;
        private long quotaBytes = 2L << 30;
        private long diskReserveBytes;
        private int maxRequestBytes = 1536 << 10;
        private Duration watchProgressInterval = Duration.ofMinutes(10);
        private Duration leaseCheckpointInterval = Duration.ofMinutes(5);
        private Duration flushInterval = Duration.ofMillis(100);
        private int compactionBatchLimit = 10_000;
        private Duration compactionPause = Duration.ofMillis(10);
        private AutoCompaction autoCompaction = AutoCompaction.Off.INSTANCE;
        private Reconfiguration reconfiguration = Reconfiguration.DEFAULTS;
        private String serverVersion = ServerVersion.CURRENT.toString();
        private CorruptionCheckSettings corruptionChecks = CorruptionCheckSettings.NONE;

        private Builder(Member self, long clusterId, Path dataDir) {
            this.self = self;
            this.clusterId = clusterId;
            this.dataDir = dataDir;
            this.initialMembers = List.of(self.toBuilder().clearClientURLs().build());
            this.walDir = dataDir.resolve("member").resolve("wal");
        }

        /** Defaults to {@link Start#BOOTSTRAP}. */
        public Builder start(Start value) {
            start = value;
            return this;
        }

        /** Defaults to this member alone, without its client URLs. */
        public Builder initialMembers(List<Member> value) {
            initialMembers = value;
            return this;
        }

        /** Defaults to {@code member/wal} in the data directory. */
        public Builder walDir(Path value) {
            walDir = value;
            return this;
        }

        /** Defaults to 5. */
        public Builder maxWals(int value) {
            maxWals = value;
            return this;
        }

        /** Defaults to 100 ms. */
        public Builder heartbeat(Duration value) {
            heartbeat = value;
            return this;
        }

        /** Defaults to 1 s. */
        public Builder electionTimeout(Duration value) {
            electionTimeout = value;
            return this;
        }

        /** Enabled by default. */
        public Builder preVote(boolean value) {
            preVote = value;
            return this;
        }

        /** Enabled by default. */
        public Builder initialTickAdvance(boolean value) {
            initialTickAdvance = value;
            return this;
        }

        /** Defaults to 10,000 entries. */
        public Builder snapshotCount(long value) {
            snapshotCount = value;
            return this;
        }

        /** Defaults to 5,000 entries. */
        public Builder catchupEntries(long value) {
            catchupEntries = value;
            return this;
        }

        /** Defaults to 2 GiB. */
        public Builder quotaBytes(long value) {
            quotaBytes = value;
            return this;
        }

        /** Defaults to no reserve. */
        public Builder diskReserveBytes(long value) {
            diskReserveBytes = value;
            return this;
        }

        /** Defaults to 1.5 MiB. */
        public Builder maxRequestBytes(int value) {
            maxRequestBytes = value;
            return this;
        }

        /** Defaults to 10 minutes. */
        public Builder watchProgressInterval(Duration value) {
            watchProgressInterval = value;
            return this;
        }

        /** Defaults to 5 minutes. */
        public Builder leaseCheckpointInterval(Duration value) {
            leaseCheckpointInterval = value;
            return this;
        }

        /** Defaults to 1,000 records. */
        public Builder compactionBatchLimit(int value) {
            compactionBatchLimit = value;
            return this;
        }

        /** Defaults to 10 ms. */
        public Builder compactionPause(Duration value) {
            compactionPause = value;
            return this;
        }

        /** Defaults to 100 ms. */
        public Builder flushInterval(Duration value) {
            flushInterval = value;
            return this;
        }

        /** Off by default. */
        public Builder autoCompaction(AutoCompaction value) {
            autoCompaction = value;
            return this;
        }

        /** Defaults to {@link Reconfiguration#DEFAULTS}. */
        public Builder reconfiguration(Reconfiguration value) {
            reconfiguration = value;
            return this;
        }

        /** Defaults to the version of this build. */
        public Builder serverVersion(String value) {
            serverVersion = value;
            return this;
        }

        /** Defaults to no checks. */
        public Builder corruptionChecks(CorruptionCheckSettings value) {
            corruptionChecks = value;
            return this;
        }

        /** Returns the configuration, without validating it. */
        public MemberConfig build() {
            return new MemberConfig(
                    self,
                    clusterId,
                    start,
                    initialMembers,
                    dataDir,
                    walDir,
                    maxWals,
                    heartbeat,
                    electionTimeout,
                    preVote,
                    initialTickAdvance,
                    snapshotCount,
                    catchupEntries,
                    quotaBytes,
                    diskReserveBytes,
                    maxRequestBytes,
                    watchProgressInterval,
                    leaseCheckpointInterval,
                    flushInterval,
                    compactionBatchLimit,
                    compactionPause,
                    autoCompaction,
                    reconfiguration,
                    serverVersion,
                    corruptionChecks);
        }
    }
}
