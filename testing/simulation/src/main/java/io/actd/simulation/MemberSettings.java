package io.actd.simulation;

import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberConfig;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The configuration of simulated members: mostly the defaults, but with values that make rare events frequent. */
public final class MemberSettings {
    private static final Duration ELECTION_TIMEOUT = Duration.ofSeconds(1);

    private static final CorruptionCheckSettings FREQUENT_CHECKS =
            new CorruptionCheckSettings(false, Duration.ofSeconds(5), Duration.ofSeconds(3));
    private static final long CLUSTER_ID = 0x48276a8f75b6a87L;

    private MemberSettings() {}

    /**
     * Returns the configuration of member {@code self}.
     *
     * @param initial the members of the initial cluster
     */
    public static MemberConfig of(Plan plan, Member self, List<Member> initial) {
        return of(plan, self, initial, MemberConfig.Reconfiguration.DEFAULTS);
    }

    static MemberConfig of(Plan plan, Member self, List<Member> initial, MemberConfig.Reconfiguration reconfiguration) {
        var dataDir = Path.of("/" + self.getName());
        return new MemberConfig(
                self,
                /* clusterId= */ CLUSTER_ID,
                MemberConfig.Start.BOOTSTRAP,
                /* initialMembers= */ initial,
                dataDir,
                dataDir.resolve("member").resolve("wal"),
                /* maxWals= */ 2,
                /* maxWalsForAbsentPeers= */ 0,
                /* heartbeat= */ Duration.ofMillis(100),
                /* electionTimeout= */ ELECTION_TIMEOUT,
                /* preVote= */ true,
                plan.avoidsSlowMembers(),
                /* initialTickAdvance= */ true,
                /* snapshotCount= */ plan.snapshotCount(),
                /* catchupEntries= */ plan.catchupEntries(),
                /* quotaBytes= */ 2L << 30,
                /* diskReserveBytes= */ 0,
                /* maxRequestBytes= */ 1536 << 10,
                /* watchProgressInterval= */ Duration.ofSeconds(2),
                /* leaseCheckpointInterval= */ Duration.ofSeconds(plan.seed() % 2 == 0 ? 300 : 1),
                /* flushInterval= */ Duration.ofMillis(100),
                /* compactionBatchLimit= */ 10,
                /* compactionPause= */ Duration.ofMillis(10),
                MemberConfig.AutoCompaction.Off.INSTANCE,
                reconfiguration,
                ServerVersion.CURRENT.toString(),
                plan.damagesStores() ? FREQUENT_CHECKS : CorruptionCheckSettings.NONE);
    }
}
