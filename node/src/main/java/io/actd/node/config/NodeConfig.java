package io.actd.node.config;

import io.actd.actors.member.CorruptionCheckSettings;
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
import io.actd.registry.dns.DnsSettings;
import io.actd.registry.health.Network;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The configuration of a member, built from flags that {@link ConfigValidator} has accepted. */
public record NodeConfig(
        String name,
        Urls urls,
        Bootstrap bootstrap,
        Raft raft,
        Storage storage,
        Api api,
        Services services,
        Security security,
        Observability observability,
        Map<FeatureGate, Boolean> gates) {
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
    public record Raft(
            Duration heartbeat,
            Duration electionTimeout,
            boolean preVote,
            boolean initialTickAdvance,
            Reconfiguration reconfiguration) {}

    /**
     * Where the member stores its data, how much of it, and for how long.
     *
     * @param dataDir the directory that contains {@code member/}
     * @param backend the storage engine; if empty, the engine that created the store, or the best available one for a new store
     */
    public record Storage(
            Path dataDir,
            Path walDir,
            Optional<StorageEngine> backend,
            LogRetention logRetention,
            Quota quota,
            Compaction compaction,
            CorruptionCheckSettings corruptionChecks) {}

    /**
     * How much of the Raft log is retained.
     *
     * @param snapshotCount applied entries between snapshots
     * @param catchupEntries entries retained for slow followers
     * @param maxWals WAL segments retained; 0 for all
     */
    public record LogRetention(long snapshotCount, long catchupEntries, int maxWals) {}

    /**
     * The thresholds of the NOSPACE alarm.
     *
     * @param backendBytes the maximum size of the store; -1 for none
     * @param diskReserveBytes the minimum free disk space; 0 for none
     */
    public record Quota(long backendBytes, long diskReserveBytes) {}

    /**
     * How the MVCC history is compacted.
     *
     * @param batchLimit revisions deleted per batch
     * @param pause the time between batches
     */
    public record Compaction(int batchLimit, Duration pause, AutoCompaction auto) {}

    /**
     * The settings of the client API.
     *
     * @param learnerReads whether a learner serves linearizable reads
     */
    public record Api(
            Limits limits, KeepAlive keepAlive, Http http, Duration watchProgressInterval, boolean learnerReads) {}

    /** Limits on clients. A {@code maxConnectionsPerAddress} of 0 means unlimited. */
    public record Limits(int maxTxnOps, int maxRequestBytes, int maxConcurrentStreams, int maxConnectionsPerAddress) {}

    /** The pings on idle client connections. A zero interval disables them. */
    public record KeepAlive(Duration interval, Duration timeout) {}

    /**
     * The settings of HTTP requests other than gRPC.
     *
     * @param gateway whether the JSON gateway is enabled
     * @param console whether the web console is served; never without the gateway
     */
    public record Http(boolean gateway, boolean console, Set<String> corsOrigins, Set<String> hostWhitelist) {}

    /**
     * The settings of service discovery.
     *
     * @param prefix the key prefix of service instances; ends with a slash
     * @param dns empty if DNS is disabled
     * @param checkNetworks the networks that health checks may probe; empty if they are off
     */
    public record Services(String prefix, Optional<DnsSettings> dns, List<Network> checkNetworks) {}

    /**
     * TLS for clients and peers, authentication and auditing.
     *
     * @param skipPeerHostCheck accept a peer's certificate regardless of the hosts it names
     */
    public record Security(
            TlsSettings clients,
            TlsSettings peers,
            int selfSignedYears,
            boolean skipPeerHostCheck,
            AuthSettings auth,
            Optional<AuditSettings> audit) {}

    /**
     * The settings of metrics, tracing and slow-operation warnings (spec OP-105).
     *
     * @param slowApply applying a command is logged if it takes longer
     * @param slowUnaryRequest a unary call is logged if it takes longer from arrival to response
     * @param tracing empty if tracing is disabled
     */
    public record Observability(
            Duration slowApply, Duration slowUnaryRequest, Optional<TracingFlags> tracing, boolean extensiveMetrics) {}

    private static final Duration LEASE_CHECKPOINT_INTERVAL = Duration.ofMinutes(5);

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
        return new NodeConfig(name, urls, updated, raft, storage, api, services, security, observability, gates);
    }

    /** Returns the directory that contains {@code member/}. */
    public Path dataDir() {
        return storage.dataDir();
    }

    /** Returns the WAL directory, by default {@code member/wal} in the data directory. */
    public Path walDir() {
        return storage.walDir();
    }

    /**
     * Builds the configuration from validated flags. Blocks on DNS if {@code --discovery-srv} is set.
     *
     * @throws ConfigException if the SRV lookup fails, or the auth, audit or DNS flags are invalid
     */
    public static NodeConfig of(FlagValues flags) throws ConfigException {
        return new NodeConfigReader(flags).read();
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
}
