package io.actd.node.config;

import io.actd.actors.member.CorruptionCheckSettings;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberConfig.AutoCompaction;
import io.actd.actors.member.MemberConfig.Reconfiguration;
import io.actd.extensions.api.AutoJoin;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.Url;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.ApiExtensions;
import io.actd.node.config.NodeConfig.Bootstrap;
import io.actd.node.config.NodeConfig.Observability;
import io.actd.node.config.NodeConfig.Urls;
import io.actd.node.flag.FeatureGate;
import io.actd.node.flag.FlagValues;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.wal.Wal;
import io.actd.protocol.GoDuration;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import io.actd.requests.AuthConfig;
import io.actd.requests.RequestSettings;
import io.actd.statemachine.operation.Operation.RequestLimits;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.LoggerFactory;

/** Converts validated flag values to a {@link NodeConfig}, and substitutes the defaults that etcd uses for 0. */
record NodeConfigReader(FlagValues flags) {
    private static final long DEFAULT_QUOTA_BYTES = 2L << 30;
    private static final long DEFAULT_SNAPSHOT_COUNT = 10_000;
    private static final long DEFAULT_CATCHUP_ENTRIES = 5_000;
    private static final Duration DEFAULT_SLOW_REQUEST = Duration.ofMillis(300);
    private static final int DEFAULT_COMPACTION_BATCH_LIMIT = 10_000;
    private static final Duration DEFAULT_FLUSH_INTERVAL = Duration.ofSeconds(1);
    private static final Duration DEFAULT_COMPACTION_PAUSE = Duration.ofMillis(10);
    private static final Duration LEASE_CHECKPOINT_INTERVAL = Duration.ofMinutes(5);
    private static final Duration DEFAULT_PROGRESS_INTERVAL = Duration.ofMinutes(10);

    NodeConfig read() throws ConfigException {
        var autoJoin = flags.autoJoin();
        var name = flags.text("name");
        var member = member(autoJoin);
        return new NodeConfig(
                name,
                urls(),
                bootstrap(name, member.walDir(), autoJoin),
                member,
                backend(),
                new SecurityFlags(flags),
                observability(),
                flags);
    }

    private Urls urls() {
        return new Urls(
                flags.urls("listen-peer-urls"),
                flags.urls("listen-client-urls"),
                flags.urls("listen-client-http-urls"),
                flags.urls("listen-metrics-urls"),
                flags.urls("listen-management-urls"),
                flags.advertisedPeerUrls(),
                flags.urls("advertise-client-urls"));
    }

    private MemberConfig member(Optional<AutoJoin> autoJoin) throws ConfigException {
        var dataDir = Path.of(flags.optional("data-dir").orElse(flags.text("name") + ".etcd"));
        long quota = flags.number("quota-backend-bytes");
        long batchLimit = flags.number("compaction-batch-limit");
        boolean checkpoints = flags.gates().getOrDefault(FeatureGate.LeaseCheckpoint, false);
        var walDir = flags.optional("wal-dir")
                .map(Path::of)
                .orElse(dataDir.resolve("member").resolve("wal"));
        // NodeConfig adds the identity, once the start protocol has found it.
        return new MemberConfig(
                Member.getDefaultInstance(),
                /* clusterId= */ 0,
                MemberConfig.Start.BOOTSTRAP,
                /* initialMembers= */ List.of(),
                dataDir,
                walDir,
                /* maxWals= */ clamp(flags.number("max-wals")),
                /* maxWalsForAbsentPeers= */ flags.isSet("max-wals") ? clamp(flags.number("max-wals")) : 0,
                /* heartbeat= */ Duration.ofMillis(flags.number("heartbeat-interval")),
                /* electionTimeout= */ Duration.ofMillis(flags.number("election-timeout")),
                /* preVote= */ flags.bool("pre-vote"),
                /* avoidsSlowMembers= */ flags.bool("avoid-slow-members"),
                /* initialTickAdvance= */ flags.bool("initial-election-tick-advance"),
                /* snapshotCount= */ orDefault(flags.number("snapshot-count"), DEFAULT_SNAPSHOT_COUNT),
                /* catchupEntries= */ orDefault(flags.number("snapshot-catchup-entries"), DEFAULT_CATCHUP_ENTRIES),
                /* quotaBytes= */ quota == 0 ? DEFAULT_QUOTA_BYTES : Math.max(quota, -1),
                /* diskReserveBytes= */ flags.number("disk-reserve-bytes"),
                /* maxRequestBytes= */ clamp(flags.number("max-request-bytes")),
                /* watchProgressInterval= */ orDefault(
                        flags.duration("watch-progress-notify-interval"), DEFAULT_PROGRESS_INTERVAL),
                /* leaseCheckpointInterval= */ checkpoints ? LEASE_CHECKPOINT_INTERVAL : Duration.ZERO,
                /* flushInterval= */ orDefault(flags.duration("backend-batch-interval"), DEFAULT_FLUSH_INTERVAL),
                /* compactionBatchLimit= */ batchLimit <= 0 ? DEFAULT_COMPACTION_BATCH_LIMIT : clamp(batchLimit),
                /* compactionPause= */ orDefault(flags.duration("compaction-sleep-interval"), DEFAULT_COMPACTION_PAUSE),
                autoCompaction(),
                new Reconfiguration(
                        flags.bool("strict-reconfig-check"),
                        clamp(flags.number("max-learners")),
                        autoJoin.isPresent(),
                        autoJoin.map(AutoJoin::zone).orElse("")),
                ServerVersion.CURRENT.toString(),
                corruptionChecks());
    }

    private Optional<StorageEngine> backend() {
        return Optional.of(flags.text("backend"))
                .filter(engine -> !engine.equals("auto"))
                .map(engine -> StorageEngine.valueOf(engine.toUpperCase(Locale.ROOT)));
    }

    private CorruptionCheckSettings corruptionChecks() {
        var gates = flags.gates();
        return new CorruptionCheckSettings(
                gates.getOrDefault(FeatureGate.InitialCorruptCheck, false),
                flags.duration("corrupt-check-time"),
                gates.getOrDefault(FeatureGate.CompactHashCheck, true)
                        ? flags.duration("compact-hash-check-time")
                        : Duration.ZERO);
    }

    ApiConfig api(MemberConfig member, NodeConfig.Urls urls, AuthConfig auth, ApiExtensions extensions) {
        var limits =
                new RequestLimits(member.maxRequestBytes(), clamp(flags.number("max-txn-ops")), member.quotaBytes());
        boolean learnerReads = flags.bool("learner-linearizable-reads");
        return new ApiConfig(
                new RequestSettings(
                        ServerVersion.ETCD,
                        member.electionTimeout(),
                        limits,
                        learnerReads,
                        auth,
                        flags.list("nospace-exempt-prefixes")),
                new ApiConfig.ConnectionLimits(
                        clamp(flags.number("max-concurrent-streams")),
                        clamp(flags.number("max-connections-per-address")),
                        new ApiConfig.KeepAlive(
                                flags.duration("grpc-keepalive-interval"), flags.duration("grpc-keepalive-timeout"))),
                new ApiConfig.HttpAccess(
                        Set.copyOf(flags.list("cors")), Set.copyOf(flags.list("host-whitelist")), urls.hosts()),
                new SecurityFlags(flags).certificateLogin(),
                /* jsonGateway= */ flags.bool("enable-grpc-gateway"),
                extensions);
    }

    private Observability observability() {
        return new Observability(
                flags.duration("warning-apply-duration"),
                orDefault(flags.duration("warning-unary-request-duration"), DEFAULT_SLOW_REQUEST),
                flags.text("metrics").equals("extensive"));
    }

    /**
     * Reads how this member bootstraps or joins its cluster. Without {@code --initial-cluster} or discovery, the
     * cluster consists of this member alone (spec OP-34).
     */
    private Bootstrap bootstrap(String name, Path walDir, Optional<AutoJoin> autoJoin) throws ConfigException {
        var discovery = DiscoveryFlags.of(flags);
        return new Bootstrap(
                initialMembers(name, walDir),
                flags.text(discovery.isPresent() ? "discovery-token" : "initial-cluster-token"),
                flags.text("initial-cluster-state").equals("existing"),
                flags.bool("force-new-cluster"),
                flags.bool("replace-lost-disks"),
                discovery,
                autoJoin);
    }

    private Map<String, List<Url>> initialMembers(String name, Path walDir) throws ConfigException {
        // etcd cannot tell its default from a flag that repeats it, and sample files do repeat it.
        var isEtcdDefault =
                flags.text("initial-cluster").equals("default=http://localhost:2380") && !name.equals("default");
        if (flags.isSet("initial-cluster") && !isEtcdDefault) return givenMembers(walDir);
        var own = urls().advertisedPeers();
        var domain = flags.text("discovery-srv");
        // A member that has a WAL restarts without DNS.
        if (domain.isEmpty() || Wal.exists(new SystemDisk(), walDir)) return Map.of(name, own);
        return SrvRecords.initialMembers(domain, flags.text("discovery-srv-name"), name, own);
    }

    /** Parses {@code --initial-cluster}. A member that has a WAL restarts even if it is malformed (spec OP-32). */
    private Map<String, List<Url>> givenMembers(Path walDir) throws ConfigException {
        try {
            return flags.urlMap("initial-cluster");
        } catch (IllegalArgumentException e) {
            if (!Wal.exists(new SystemDisk(), walDir)) throw new ConfigException(String.valueOf(e.getMessage()));
            LoggerFactory.getLogger(NodeConfigReader.class).warn("{}; restarting without it", e.getMessage());
            return Map.of();
        }
    }

    private static Duration orDefault(Duration given, Duration defaultValue) {
        return given.isZero() || given.isNegative() ? defaultValue : given;
    }

    private static long orDefault(long given, long defaultValue) {
        return given == 0 ? defaultValue : given;
    }

    private static int clamp(long value) {
        return Math.clamp(value, 0, Integer.MAX_VALUE);
    }

    /**
     * Reads the mode and the retention of automatic compaction (spec OP-93, V10, V11).
     *
     * @throws ConfigException if either is invalid
     */
    AutoCompaction autoCompaction() throws ConfigException {
        var mode = flags.text("auto-compaction-mode");
        if (mode.isEmpty()) throw new ConfigException("undefined auto-compaction-mode");
        if (!mode.equals("periodic") && !mode.equals("revision")) {
            throw new ConfigException("unknown auto-compaction-mode \"" + mode + "\"");
        }
        try {
            return retention(mode, flags.text("auto-compaction-retention"));
        } catch (IllegalArgumentException e) {
            throw new ConfigException("error parsing CompactionRetention: " + e.getMessage());
        }
    }

    /**
     * Parses the retention of automatic compaction. A plain number is hours or revisions; any other text is a duration,
     * which revision mode reads as its nanoseconds.
     */
    private static AutoCompaction retention(String mode, String text) {
        if (text.isEmpty()) return AutoCompaction.Off.INSTANCE;
        var plain = text.matches("\\d{1,18}");
        if (mode.equals("revision")) {
            long count = plain ? Long.parseLong(text) : GoDuration.parse(text).toNanos();
            return count > 0 ? new AutoCompaction.Revisions(count) : AutoCompaction.Off.INSTANCE;
        }
        var retention = GoDuration.parse(plain ? text + "h" : text);
        return retention.isPositive() ? new AutoCompaction.Periodic(retention) : AutoCompaction.Off.INSTANCE;
    }
}
