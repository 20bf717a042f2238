package io.actd.actors.member;

import io.actd.protocol.api.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * The configuration of one member. IDs and initial members are already computed (spec OP-38).
 *
 * @param self this member's ID, name, peer URLs and client URLs
 * @param start how to start; once there is a WAL, only {@code FORCE_NEW_CLUSTER} has an effect
 * @param initialMembers the members that bootstrap the cluster or, when joining, its current members; includes this
 *     member; sorted by ID; used only until the log provides the membership
 * @param dataDir the directory that contains {@code member/}
 * @param walDir the directory of the WAL
 * @param maxWals WAL segments to retain; 0 for all
 * @param maxWalsForAbsentPeers the most WAL segments that a leader retains for a peer that is down; 0 for no limit
 * @param heartbeat the duration of one tick
 * @param electionTimeout a multiple of {@code heartbeat}
 * @param preVote whether an election starts with a pre-vote (thesis §9.6)
 * @param avoidsSlowMembers whether this member reacts if it is much slower than the others (ADR 26)
 * @param initialTickAdvance whether to shorten the first election timeout if there is no member to wait for (spec
 *     operations.md §2.1)
 * @param snapshotCount applied entries between two snapshots
 * @param catchupEntries entries retained for slow followers
 * @param quotaBytes the effective space quota; 0 or less for none
 * @param diskReserveBytes free space on the disks of the store and the WAL below which this member is short of space; 0
 *     for none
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
        int maxWalsForAbsentPeers,
        Duration heartbeat,
        Duration electionTimeout,
        boolean preVote,
        boolean avoidsSlowMembers,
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
     * @param autoJoin whether this process joins its cluster without an operator, and may do so again after it was
     *     removed
     * @param zone the failure domain of this member; empty if it has none
     */
    public record Reconfiguration(boolean strict, int maxLearners, boolean autoJoin, String zone) {
        public static final Reconfiguration DEFAULTS = new Reconfiguration(true, 1, false, "");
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
                maxWalsForAbsentPeers,
                heartbeat,
                electionTimeout,
                preVote,
                avoidsSlowMembers,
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
