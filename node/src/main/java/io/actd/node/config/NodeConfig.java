package io.actd.node.config;

import io.actd.actors.corruption.CorruptionCheckSettings;
import io.actd.actors.member.MemberConfig.AutoCompaction;
import io.actd.actors.member.MemberConfig.Reconfiguration;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.FeatureGate;
import io.actd.node.flag.FlagTable;
import io.actd.node.flag.FlagValues;
import io.actd.node.flag.Url;
import io.actd.node.flag.UsageException;
import io.actd.node.log.AuditSettings;
import io.actd.node.tls.TlsSettings;
import io.actd.persistence.backend.StorageEngine;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.wal.Wal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The configuration of a member, built from flags that {@link ConfigValidator} has accepted.
 *
 * @param dataDir the directory that contains {@code member/}
 */
public record NodeConfig(
        String name,
        Path dataDir,
        Path walDir,
        Urls urls,
        Bootstrap bootstrap,
        Reconfiguration reconfiguration,
        Raft raft,
        Storage storage,
        Limits limits,
        Security security,
        AuthSettings auth,
        Optional<AuditSettings> audit,
        Warnings warnings,
        Map<FeatureGate, Boolean> gates,
        CorruptionCheckSettings corruptionChecks,
        Optional<TracingFlags> tracing,
        boolean extensiveMetrics) {
    /**
     * The URLs that this member listens on and advertises.
     *
     * @param http for non-gRPC clients; if empty, {@code clients} serves them too
     */
    public record Urls(
            List<Url> peers,
            List<Url> clients,
            List<Url> http,
            List<Url> metrics,
            List<Url> management,
            List<Url> advertisedPeers,
            List<Url> advertisedClients) {}

    /**
     * How a new cluster is bootstrapped or joined. The initial cluster, token and state are ignored once a WAL exists.
     *
     * @param initialCluster peer URLs by member name
     * @param existing whether {@code --initial-cluster-state} is {@code existing}
     * @param forceNew keep the data and remove all other members (spec OP-52)
     * @param replaceLostDisks whether a member that lost its disk rejoins automatically
     * @param discovery the discovery cluster; empty if {@code initialCluster} lists all initial members
     */
    public record Bootstrap(
            Map<String, List<Url>> initialCluster,
            String token,
            boolean existing,
            boolean forceNew,
            boolean replaceLostDisks,
            Optional<DiscoveryFlags> discovery) {}

    /**
     * Raft timing and election settings.
     *
     * @param initialTickAdvance {@code --initial-election-tick-advance}
     */
    public record Raft(Duration heartbeat, Duration electionTimeout, boolean preVote, boolean initialTickAdvance) {}

    /**
     * Storage, retention and compaction settings.
     *
     * @param quotaBytes the effective quota; -1 for none
     * @param diskReserveBytes 0 for none
     * @param backend the storage engine; if empty, the engine that created the store, or the best available one for a
     *     new store
     */
    public record Storage(
            long snapshotCount,
            long catchupEntries,
            int maxWals,
            long quotaBytes,
            long diskReserveBytes,
            int compactionBatchLimit,
            Duration compactionPause,
            AutoCompaction autoCompaction,
            Optional<StorageEngine> backend) {}

    /**
     * Limits on client requests, and optional services.
     *
     * @param learnerReads whether a learner serves linearizable reads
     * @param gateway whether the JSON gateway is enabled
     */
    public record Limits(
            int maxTxnOps,
            int maxRequestBytes,
            int maxConcurrentStreams,
            int maxConnectionsPerAddress,
            Duration pingInterval,
            Duration pingTimeout,
            Duration watchProgressInterval,
            boolean learnerReads,
            boolean gateway,
            Set<String> corsOrigins,
            Set<String> hostWhitelist) {}

    /**
     * TLS settings for clients and peers.
     *
     * @param skipPeerHostCheck accept a peer's certificate regardless of the hosts it names
     */
    public record Security(TlsSettings clients, TlsSettings peers, int selfSignedYears, boolean skipPeerHostCheck) {}

    /**
     * Durations above which an operation is logged as slow (spec OP-105).
     *
     * @param apply for applying a command, on each member
     * @param unaryRequest for a unary call, from arrival to response
     */
    public record Warnings(Duration apply, Duration unaryRequest) {}

    private static final Duration LEASE_CHECKPOINT_INTERVAL = Duration.ofMinutes(5);
    private static final long DEFAULT_QUOTA_BYTES = 2L << 30;
    private static final int DEFAULT_COMPACTION_BATCH_LIMIT = 1000;
    private static final Duration DEFAULT_COMPACTION_PAUSE = Duration.ofMillis(10);
    private static final Duration DEFAULT_PROGRESS_INTERVAL = Duration.ofMinutes(10);

    /** Returns how often the remaining TTLs of leases are replicated (spec L-7); zero if checkpoints are disabled. */
    public Duration leaseCheckpointInterval() {
        return gates.getOrDefault(FeatureGate.LeaseCheckpoint, false) ? LEASE_CHECKPOINT_INTERVAL : Duration.ZERO;
    }

    /** Returns a copy with the initial members that discovery found. */
    public NodeConfig withInitialMembers(Map<String, List<Url>> initialMembers) {
        return with(initialMembers, bootstrap.existing());
    }

    /** Returns a copy that joins an existing cluster of these members. */
    public NodeConfig joining(Map<String, List<Url>> members) {
        return with(members, true);
    }

    private NodeConfig with(Map<String, List<Url>> initialMembers, boolean existing) {
        var updated = new Bootstrap(
                initialMembers,
                bootstrap.token(),
                existing,
                bootstrap.forceNew(),
                bootstrap.replaceLostDisks(),
                Optional.empty());
        return new NodeConfig(
                name,
                dataDir,
                walDir,
                urls,
                updated,
                reconfiguration,
                raft,
                storage,
                limits,
                security,
                auth,
                audit,
                warnings,
                gates,
                corruptionChecks,
                tracing,
                extensiveMetrics);
    }

    /**
     * Builds the configuration from validated flags. Blocks on DNS if {@code --discovery-srv} is set.
     *
     * @throws ConfigException if the SRV lookup fails, or the auth or audit flags are invalid
     */
    public static NodeConfig of(FlagValues settings) throws ConfigException {
        var name = settings.text("name");
        var dataDir = Path.of(settings.optional("data-dir").orElse(name + ".etcd"));
        var walDir = settings.optional("wal-dir")
                .map(Path::of)
                .orElse(dataDir.resolve("member").resolve("wal"));
        return new NodeConfig(
                name,
                dataDir,
                walDir,
                new Urls(
                        settings.urls("listen-peer-urls"),
                        settings.urls("listen-client-urls"),
                        settings.urls("listen-client-http-urls"),
                        settings.urls("listen-metrics-urls"),
                        settings.urls("listen-management-urls"),
                        settings.urls("initial-advertise-peer-urls"),
                        settings.urls("advertise-client-urls")),
                bootstrap(settings, name, walDir),
                new Reconfiguration(settings.bool("strict-reconfig-check"), clamp(settings.number("max-learners"))),
                new Raft(
                        Duration.ofMillis(settings.number("heartbeat-interval")),
                        Duration.ofMillis(settings.number("election-timeout")),
                        settings.bool("pre-vote"),
                        settings.bool("initial-election-tick-advance")),
                storage(settings),
                limits(settings),
                TlsFlags.read(settings),
                AuthSettings.of(settings),
                AuditSettings.from(settings),
                new Warnings(
                        settings.duration("warning-apply-duration"),
                        settings.duration("warning-unary-request-duration")),
                settings.gates(),
                corruptionChecks(settings),
                TracingFlags.of(settings),
                settings.text("metrics").equals("extensive"));
    }

    private static CorruptionCheckSettings corruptionChecks(FlagValues settings) throws ConfigException {
        var gates = settings.gates();
        return new CorruptionCheckSettings(
                gates.getOrDefault(FeatureGate.InitialCorruptCheck, false),
                settings.duration("corrupt-check-time"),
                gates.getOrDefault(FeatureGate.CompactHashCheck, false)
                        ? settings.duration("compact-hash-check-time")
                        : Duration.ZERO);
    }

    /** Without {@code --initial-cluster} or discovery, the cluster consists of this member alone (spec OP-34). */
    private static Bootstrap bootstrap(FlagValues settings, String name, Path walDir) throws ConfigException {
        var discovery = DiscoveryFlags.of(settings);
        return new Bootstrap(
                initialMembers(settings, name, walDir),
                settings.text(discovery.isPresent() ? "discovery-token" : "initial-cluster-token"),
                settings.text("initial-cluster-state").equals("existing"),
                settings.bool("force-new-cluster"),
                settings.bool("replace-lost-disks"),
                discovery);
    }

    private static Map<String, List<Url>> initialMembers(FlagValues settings, String name, Path walDir)
            throws ConfigException {
        if (settings.isSet("initial-cluster")) return settings.urlMap("initial-cluster");
        var own = settings.urls("initial-advertise-peer-urls");
        var domain = settings.text("discovery-srv");
        // A member that has a WAL restarts without DNS.
        if (domain.isEmpty() || Wal.exists(new SystemDisk(), walDir)) return Map.of(name, own);
        return SrvRecords.initialMembers(
                System.getProperty("java.naming.provider.url", "dns:"),
                domain,
                settings.text("discovery-srv-name"),
                name,
                own);
    }

    /**
     * Parses and validates flags, given by name without leading dashes.
     *
     * @throws IllegalArgumentException if a flag is unknown or its value is invalid
     */
    public static NodeConfig parse(Map<String, String> flags) {
        List<String> args = flags.entrySet().stream()
                .map(flag -> "--" + flag.getKey() + "=" + flag.getValue())
                .toList();
        try {
            var settings = CommandLine.parse(FlagTable.load(), args);
            ConfigValidator.check(settings);
            return of(settings);
        } catch (UsageException | ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static Storage storage(FlagValues settings) {
        var quota = settings.number("quota-backend-bytes");
        return new Storage(
                settings.number("snapshot-count"),
                settings.number("snapshot-catchup-entries"),
                clamp(settings.number("max-wals")),
                quota == 0 ? DEFAULT_QUOTA_BYTES : Math.max(quota, -1),
                settings.number("disk-reserve-bytes"),
                settings.number("compaction-batch-limit") <= 0
                        ? DEFAULT_COMPACTION_BATCH_LIMIT
                        : clamp(settings.number("compaction-batch-limit")),
                orDefault(settings.duration("compaction-sleep-interval"), DEFAULT_COMPACTION_PAUSE),
                CompactionRetention.of(settings),
                settings.text("backend").equals("auto")
                        ? Optional.empty()
                        : Optional.of(
                                StorageEngine.valueOf(settings.text("backend").toUpperCase(Locale.ROOT))));
    }

    private static Limits limits(FlagValues settings) {
        return new Limits(
                clamp(settings.number("max-txn-ops")),
                clamp(settings.number("max-request-bytes")),
                clamp(settings.number("max-concurrent-streams")),
                clamp(settings.number("max-connections-per-address")),
                settings.duration("grpc-keepalive-interval"),
                settings.duration("grpc-keepalive-timeout"),
                orDefault(settings.duration("watch-progress-notify-interval"), DEFAULT_PROGRESS_INTERVAL),
                settings.bool("learner-linearizable-reads"),
                settings.bool("enable-grpc-gateway"),
                Set.copyOf(settings.list("cors")),
                Set.copyOf(settings.list("host-whitelist")));
    }

    private static Duration orDefault(Duration given, Duration defaultValue) {
        return given.isZero() || given.isNegative() ? defaultValue : given;
    }

    private static int clamp(long value) {
        return Math.clamp(value, 0, Integer.MAX_VALUE);
    }
}
