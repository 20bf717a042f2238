package io.actd.node.config;

import io.actd.actors.member.MemberConfig;
import io.actd.extensions.Extensions;
import io.actd.extensions.api.AutoJoin;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.Extension;
import io.actd.extensions.api.Url;
import io.actd.grpc.config.ApiConfig;
import io.actd.grpc.config.ApiExtensions;
import io.actd.node.flag.CommandLine;
import io.actd.node.flag.FlagTable;
import io.actd.node.flag.FlagValues;
import io.actd.node.flag.UsageException;
import io.actd.persistence.backend.engine.StorageEngine;
import io.actd.protocol.api.Member;
import io.actd.requests.AuthConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The configuration of a member, built from flags that {@link ConfigValidator} has accepted.
 *
 * @param member the settings of Raft and the store, without the IDs, which {@link #restarted} or the start protocol
 *     adds
 * @param flags the values of all flags
 * @param backend the storage engine; if empty, the engine that created the store, or the best available one for a new
 *     store
 */
public record NodeConfig(
        String name,
        Urls urls,
        Bootstrap bootstrap,
        MemberConfig member,
        Optional<StorageEngine> backend,
        SecurityFlags security,
        Observability observability,
        FlagValues flags) {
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
            List<Url> advertisedClients) {
        /** Returns the hosts in all of these URLs. */
        Set<String> hosts() {
            return Stream.of(peers, clients, http, metrics, management, advertisedPeers, advertisedClients)
                    .flatMap(List::stream)
                    .map(Url::host)
                    .collect(Collectors.toSet());
        }
    }

    /**
     * How a new cluster is bootstrapped or joined. The initial cluster, token and state are ignored once a WAL exists.
     *
     * @param initialCluster peer URLs by member name
     * @param existing whether {@code --initial-cluster-state} is {@code existing}
     * @param forceNew keep the data and remove all other members (spec OP-52)
     * @param replaceLostDisks whether a member that lost its disk rejoins automatically
     * @param discovery the discovery cluster; empty if {@code initialCluster} lists all initial members
     * @param autoJoin empty for manual membership
     */
    public record Bootstrap(
            Map<String, List<Url>> initialCluster,
            String token,
            boolean existing,
            boolean forceNew,
            boolean replaceLostDisks,
            Optional<DiscoveryFlags> discovery,
            Optional<AutoJoin> autoJoin) {}

    /**
     * The settings of metrics and slow-operation warnings (spec OP-105).
     *
     * @param slowApply applying a command is logged if it takes longer
     * @param slowUnaryRequest a unary call is logged if it takes longer from arrival to response
     * @param extensiveMetrics whether to record handling times for every method
     */
    public record Observability(Duration slowApply, Duration slowUnaryRequest, boolean extensiveMetrics) {}

    /** Returns a copy with the initial members that discovery found. */
    public NodeConfig withInitialMembers(Map<String, List<Url>> initialMembers) {
        return with(initialMembers, bootstrap.existing(), bootstrap.forceNew(), Optional.empty());
    }

    /** Returns a copy that joins an existing cluster of these members. */
    public NodeConfig joining(Map<String, List<Url>> members) {
        return with(members, true, bootstrap.forceNew(), Optional.empty());
    }

    /** Returns a copy for later starts in the same process, which must not force a new cluster again. */
    public NodeConfig withoutForceNew() {
        return with(bootstrap.initialCluster(), bootstrap.existing(), false, bootstrap.discovery());
    }

    private NodeConfig with(
            Map<String, List<Url>> members, boolean existing, boolean forceNew, Optional<DiscoveryFlags> discovery) {
        var updated = new Bootstrap(
                members,
                bootstrap.token(),
                existing,
                forceNew,
                bootstrap.replaceLostDisks(),
                discovery,
                bootstrap.autoJoin());
        return new NodeConfig(name, urls, updated, member, backend, security, observability, flags);
    }

    /**
     * Returns the settings of a member with a WAL. It takes its IDs from there, and ignores the initial-* flags (spec
     * OP-32, OP-37).
     */
    public MemberConfig restarted(long memberId, long clusterId) {
        var start = bootstrap.forceNew() ? MemberConfig.Start.FORCE_NEW_CLUSTER : MemberConfig.Start.BOOTSTRAP;
        return member.withIdentity(self(memberId), clusterId, start, List.of());
    }

    /** Returns the settings of a member without a WAL, to which the start protocol adds the IDs. */
    public MemberConfig withoutIds() {
        return restarted(0, 0);
    }

    private Member self(long memberId) {
        return Member.newBuilder()
                .setID(memberId)
                .setName(name)
                .addAllPeerURLs(Url.texts(urls.advertisedPeers()))
                .addAllClientURLs(Url.texts(urls.advertisedClients()))
                .build();
    }

    /**
     * Returns the settings of the client ports, from the flags and the parts that exist only once the member starts.
     */
    public ApiConfig api(AuthConfig auth, ApiExtensions extensions) {
        return new NodeConfigReader(flags).api(member, urls, auth, extensions);
    }

    /** Returns the directory that contains {@code member/}. */
    public Path dataDir() {
        return member.dataDir();
    }

    /** Returns the WAL directory, by default {@code member/wal} in the data directory. */
    public Path walDir() {
        return member.walDir();
    }

    /**
     * Builds the configuration from validated flags. Blocks on DNS if {@code --discovery-srv} is set.
     *
     * @throws ConfigException if the SRV lookup fails, or a discovery endpoint is malformed
     */
    public static NodeConfig of(FlagValues flags) throws ConfigException {
        return new NodeConfigReader(flags.withExtensionDefaults()).read();
    }

    /**
     * Parses and validates flags, given by name without leading dashes.
     *
     * @throws IllegalArgumentException if a flag is unknown or its value is invalid
     */
    public static NodeConfig parse(Map<String, String> flags) {
        return parse(flags, Extensions.ALL);
    }

    /** Like {@link #parse(Map)}, for a member that has only these extensions. */
    public static NodeConfig parse(Map<String, String> flags, List<Extension> extensions) {
        List<String> args = flags.entrySet().stream()
                .map(flag -> "--" + flag.getKey() + "=" + flag.getValue())
                .toList();
        try {
            var settings = CommandLine.parse(FlagTable.load(extensions), args);
            ConfigValidator.check(settings);
            return of(settings);
        } catch (UsageException | ConfigException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }
}
