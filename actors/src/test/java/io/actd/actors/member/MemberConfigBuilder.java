package io.actd.actors.member;

import io.actd.actors.member.MemberConfig.AutoCompaction;
import io.actd.actors.member.MemberConfig.Reconfiguration;
import io.actd.actors.member.MemberConfig.Start;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** Builds the configuration of a member in a test. The defaults bootstrap a cluster with one member. */
public final class MemberConfigBuilder {
    private final Member self;
    private final long clusterId;
    private Start start = Start.BOOTSTRAP;
    private List<Member> initialMembers;
    private final Path dataDir;
    private final Path walDir;
    private final int maxWals = 5;
    private int maxWalsForAbsentPeers;
    private Duration heartbeat = Duration.ofMillis(100);
    private Duration electionTimeout = Duration.ofSeconds(1);
    private final boolean preVote = true;
    private final boolean initialTickAdvance = true;
    private long snapshotCount = 10_000;
    private long catchupEntries = 5000;
    private long quotaBytes = 2L << 30;
    private long diskReserveBytes;
    private int maxRequestBytes = 1536 << 10;
    private final Duration watchProgressInterval = Duration.ofMinutes(10);
    private Duration leaseCheckpointInterval = Duration.ofMinutes(5);
    private Duration flushInterval = Duration.ofMillis(100);
    private final int compactionBatchLimit = 10_000;
    private final Duration compactionPause = Duration.ofMillis(10);
    private AutoCompaction autoCompaction = AutoCompaction.Off.INSTANCE;
    private Reconfiguration reconfiguration = Reconfiguration.DEFAULTS;
    private String serverVersion = ServerVersion.CURRENT.toString();
    private CorruptionCheckSettings corruptionChecks = CorruptionCheckSettings.NONE;

    public MemberConfigBuilder(Member self, long clusterId, Path dataDir) {
        this.self = self;
        this.clusterId = clusterId;
        this.dataDir = dataDir;
        this.initialMembers = List.of(self.toBuilder().clearClientURLs().build());
        this.walDir = dataDir.resolve("member").resolve("wal");
    }

    public MemberConfigBuilder start(Start value) {
        start = value;
        return this;
    }

    public MemberConfigBuilder initialMembers(List<Member> value) {
        initialMembers = value;
        return this;
    }

    public MemberConfigBuilder maxWalsForAbsentPeers(int segments) {
        maxWalsForAbsentPeers = segments;
        return this;
    }

    public MemberConfigBuilder heartbeat(Duration value) {
        heartbeat = value;
        return this;
    }

    public MemberConfigBuilder electionTimeout(Duration value) {
        electionTimeout = value;
        return this;
    }

    public MemberConfigBuilder snapshotCount(long value) {
        snapshotCount = value;
        return this;
    }

    public MemberConfigBuilder catchupEntries(long value) {
        catchupEntries = value;
        return this;
    }

    public MemberConfigBuilder quotaBytes(long value) {
        quotaBytes = value;
        return this;
    }

    public MemberConfigBuilder diskReserveBytes(long value) {
        diskReserveBytes = value;
        return this;
    }

    public MemberConfigBuilder maxRequestBytes(int value) {
        maxRequestBytes = value;
        return this;
    }

    public MemberConfigBuilder leaseCheckpointInterval(Duration value) {
        leaseCheckpointInterval = value;
        return this;
    }

    public MemberConfigBuilder flushInterval(Duration value) {
        flushInterval = value;
        return this;
    }

    public MemberConfigBuilder autoCompaction(AutoCompaction value) {
        autoCompaction = value;
        return this;
    }

    public MemberConfigBuilder reconfiguration(Reconfiguration value) {
        reconfiguration = value;
        return this;
    }

    public MemberConfigBuilder serverVersion(String value) {
        serverVersion = value;
        return this;
    }

    public MemberConfigBuilder corruptionChecks(CorruptionCheckSettings value) {
        corruptionChecks = value;
        return this;
    }

    public MemberConfig build() {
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
                /* avoidsSlowMembers= */ true,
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
