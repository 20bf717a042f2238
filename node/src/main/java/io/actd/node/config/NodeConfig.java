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
 * The configuration of this member, made only from settings that {@link ConfigValidator} has passed.
 *
 * @param name of this member
 * @param dataDir holds {@code member/}
 * @param walDir where the log lives
 */
public record NodeConfig(
        String name,
        Path dataDir,
        Path walDir,
        Places places,
        Founding founding,
        Reconfiguration reconfiguration,
        Timing timing,
        History history,
        Limits limits,
        Security security,
        AuthSettings logins,
        Optional<AuditSettings> audit,
        Warnings warnings,
        Map<FeatureGate, Boolean> gates,
        CorruptionCheckSettings corruptionChecks,
        Optional<TracingFlags> tracing,
        boolean extensiveMetrics) {
    /**
     * The URLs at which this member listens, and those it advertises.
     *
     * @param http for clients that do not speak gRPC; empty: {@code clients} serve them, too
     */
    public record Places(
            List<Url> peers,
            List<Url> clients,
            List<Url> http,
            List<Url> metrics,
            List<Url> management,
            List<Url> advertisedPeers,
            List<Url> advertisedClients) {}

    /**
     * How a new cluster is founded; ignored once there is a log.
     *
     * @param initialCluster peer URLs by member name
     * @param existing join a cluster instead
     * @param forceNew with a log: keep its data and forget the other members (spec OP-52)
     * @param replaceLostDisks a member whose disk was lost takes its place again by itself
     * @param discovery where the founders find each other; empty: {@code initialCluster} has them all
     */
    public record Founding(
            Map<String, List<Url>> initialCluster,
            String token,
            boolean existing,
            boolean forceNew,
            boolean replaceLostDisks,
            Optional<DiscoveryFlags> discovery) {}

    /**
     * The clocks of Raft.
     *
     * @param headStart flag initial-election-tick-advance
     */
    public record Timing(Duration heartbeat, Duration electionTimeout, boolean preVote, boolean headStart) {}

    /**
     * What the member stores, how much of it, and for how long.
     *
     * @param quotaBytes effective; -1: none
     * @param diskReserveBytes 0: none
     * @param backend keeps the store; empty: the library that made it; for a new store, the best library for this machine
     */
    public record History(
            long snapshotCount,
            long catchupEntries,
            int maxWals,
            long quotaBytes,
            long diskReserveBytes,
            int compactionBatchRows,
            Duration compactionPause,
            AutoCompaction autoCompaction,
            Optional<StorageEngine> backend) {}

    /**
     * Limits on requests of clients, and optional services.
     *
     * @param learnerReads a learner answers linearizable reads, too
     * @param gateway serve the API as JSON, too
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
     * TLS by the kind of connection.
     *
     * @param anyPeerHost let members in whatever host their certificate is for
     */
    public record Security(TlsSettings clients, TlsSettings peers, int selfSignedYears, boolean anyPeerHost) {}

    /**
     * Durations above which an operation is logged as slow (spec OP-105).
     *
     * @param apply of a command, on each member
     * @param unaryRequest of a client's call, from its arrival to its answer
     */
    public record Warnings(Duration apply, Duration unaryRequest) {}

    private static final Duration LEASE_CHECKPOINTS = Duration.ofMinutes(5);
    private static final long DEFAULT_QUOTA_BYTES = 2L << 30;
    private static final int DEFAULT_BATCH_ROWS = 1000;
    private static final Duration DEFAULT_PAUSE = Duration.ofMillis(10);
    private static final Duration DEFAULT_PROGRESS = Duration.ofMinutes(10);

    /** How often the remaining life of leases is replicated (spec L-7); 0 if that is switched off. */
    public Duration leaseCheckpoints() {
        return gates.getOrDefault(FeatureGate.LeaseCheckpoint, false) ? LEASE_CHECKPOINTS : Duration.ZERO;
    }

    /** The same configuration with founders that were found meanwhile. */
    public NodeConfig withFounders(Map<String, List<Url>> founders) {
        return with(founders, founding.existing());
    }

    /** The same configuration for a member that joins an existing cluster of these members. */
    public NodeConfig joining(Map<String, List<Url>> members) {
        return with(members, true);
    }

    private NodeConfig with(Map<String, List<Url>> founders, boolean existing) {
        var found = new Founding(
                founders,
                founding.token(),
                existing,
                founding.forceNew(),
                founding.replaceLostDisks(),
                Optional.empty());
        return new NodeConfig(
                name,
                dataDir,
                walDir,
                places,
                found,
                reconfiguration,
                timing,
                history,
                limits,
                security,
                logins,
                audit,
                warnings,
                gates,
                corruptionChecks,
                tracing,
                extensiveMetrics);
    }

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
                new Places(
                        settings.urls("listen-peer-urls"),
                        settings.urls("listen-client-urls"),
                        settings.urls("listen-client-http-urls"),
                        settings.urls("listen-metrics-urls"),
                        settings.urls("listen-management-urls"),
                        settings.urls("initial-advertise-peer-urls"),
                        settings.urls("advertise-client-urls")),
                founding(settings, name, walDir),
                new Reconfiguration(settings.bool("strict-reconfig-check"), clamp(settings.number("max-learners"))),
                new Timing(
                        Duration.ofMillis(settings.number("heartbeat-interval")),
                        Duration.ofMillis(settings.number("election-timeout")),
                        settings.bool("pre-vote"),
                        settings.bool("initial-election-tick-advance")),
                history(settings),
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

    /** With only a name, the cluster is this member (spec OP-34). */
    private static Founding founding(FlagValues settings, String name, Path walDir) throws ConfigException {
        var discovery = DiscoveryFlags.of(settings);
        return new Founding(
                founders(settings, name, walDir),
                settings.text(discovery.isPresent() ? "discovery-token" : "initial-cluster-token"),
                settings.text("initial-cluster-state").equals("existing"),
                settings.bool("force-new-cluster"),
                settings.bool("replace-lost-disks"),
                discovery);
    }

    private static Map<String, List<Url>> founders(FlagValues settings, String name, Path walDir)
            throws ConfigException {
        if (settings.isSet("initial-cluster")) return settings.urlMap("initial-cluster");
        var own = settings.urls("initial-advertise-peer-urls");
        var domain = settings.text("discovery-srv");
        // A member that has been in a cluster needs no name server to go on with it.
        if (domain.isEmpty() || Wal.exists(new SystemDisk(), walDir)) return Map.of(name, own);
        return SrvRecords.founders(
                System.getProperty("java.naming.provider.url", "dns:"),
                domain,
                settings.text("discovery-srv-name"),
                name,
                own);
    }

    /**
     * Reads flags by their names without dashes.
     *
     * @throws IllegalArgumentException if a flag is unknown, or its value makes no sense
     */
    public static NodeConfig parse(Map<String, String> flags) {
        List<String> words = flags.entrySet().stream()
                .map(flag -> "--" + flag.getKey() + "=" + flag.getValue())
                .toList();
        try {
            var settings = CommandLine.parse(FlagTable.load(), words);
            ConfigValidator.check(settings);
            return of(settings);
        } catch (UsageException | ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static History history(FlagValues settings) {
        var quota = settings.number("quota-backend-bytes");
        return new History(
                settings.number("snapshot-count"),
                settings.number("snapshot-catchup-entries"),
                clamp(settings.number("max-wals")),
                quota == 0 ? DEFAULT_QUOTA_BYTES : Math.max(quota, -1),
                settings.number("disk-reserve-bytes"),
                settings.number("compaction-batch-limit") <= 0
                        ? DEFAULT_BATCH_ROWS
                        : clamp(settings.number("compaction-batch-limit")),
                orDefault(settings.duration("compaction-sleep-interval"), DEFAULT_PAUSE),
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
                orDefault(settings.duration("watch-progress-notify-interval"), DEFAULT_PROGRESS),
                settings.bool("learner-linearizable-reads"),
                settings.bool("enable-grpc-gateway"),
                Set.copyOf(settings.list("cors")),
                Set.copyOf(settings.list("host-whitelist")));
    }

    private static Duration orDefault(Duration given, Duration byDefault) {
        return given.isZero() || given.isNegative() ? byDefault : given;
    }

    private static int clamp(long value) {
        return Math.clamp(value, 0, Integer.MAX_VALUE);
    }
}
