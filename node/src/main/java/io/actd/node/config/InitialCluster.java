package io.actd.node.config;

import io.actd.actors.bootstrap.ManualMode;
import io.actd.actors.bootstrap.MembershipMode;
import io.actd.actors.bootstrap.StartFlags;
import io.actd.extensions.Url;
import io.actd.node.flag.ConfigException;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.Member;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The cluster to bootstrap or join, as given by {@code --initial-cluster}. Validation errors use etcd's messages. */
public final class InitialCluster {
    private final NodeConfig config;
    private final Map<String, List<Url>> urlsByName;

    private InitialCluster(NodeConfig config) {
        this.config = config;
        this.urlsByName = config.bootstrap().initialCluster();
    }

    /**
     * Runs all checks that need no other member (spec OP-33 a to d, OP-35).
     *
     * @throws ConfigException if the flags contradict each other
     */
    public static void check(NodeConfig config) throws ConfigException {
        new InitialCluster(config).check();
    }

    private void check() throws ConfigException {
        if (urlsByName.isEmpty()) throw new ConfigException("initial cluster unset and no discovery endpoints found");
        var own = urlsByName.get(config.name());
        if (own == null) {
            throw new ConfigException(
                    "couldn't find local name \"" + config.name() + "\" in the initial cluster configuration");
        }
        checkDuplicates();
        // A joining member's URLs are those it was added with, whatever it advertises now.
        if (!config.bootstrap().existing()) checkAdvertised(own);
    }

    private void checkDuplicates() throws ConfigException {
        var seen = new HashSet<String>();
        for (var urls : urlsByName.values()) {
            for (var url : urls) {
                if (!seen.add(url.text())) throw new ConfigException("initial cluster " + this + " has duplicate url");
            }
        }
    }

    private void checkAdvertised(List<Url> own) throws ConfigException {
        var advertised = config.urls().advertisedPeers();
        if (new HashSet<>(Url.texts(own)).equals(new HashSet<>(Url.texts(advertised)))) return;
        try {
            var inCluster = Hosts.resolve(own);
            var advertisedAddresses = Hosts.resolve(advertised);
            if (inCluster.equals(advertisedAddresses)) return;
            var missing = new HashSet<>(inCluster);
            missing.removeAll(advertisedAddresses);
            var advertisedText = String.join(",", Url.texts(advertised));
            var ownText = own.stream().map(u -> config.name() + "=" + u).collect(Collectors.joining(","));
            throw new ConfigException(
                    missing.isEmpty()
                            ? "--initial-advertise-peer-urls has " + advertisedText
                                    + " but missing from --initial-cluster=" + ownText
                            : "--initial-cluster has " + ownText + " but missing from --initial-advertise-peer-urls="
                                    + advertisedText);
        } catch (UnknownHostException e) {
            throw new ConfigException("failed to resolve " + e.getMessage() + " to match --initial-cluster");
        }
    }

    /**
     * Checks the flags of the first start after a restore. Flags that name a single member are accepted, as in etcd. So
     * are flags that name a subset of the restored members, as those of a cluster that has grown do.
     *
     * @throws ConfigException if the flags name several members, and the restored data lacks one of them or belongs to
     *     a different one
     */
    public static void checkRestored(NodeConfig config, MarkerFile.Members restored) throws ConfigException {
        var flags = new InitialCluster(config);
        if (flags.urlsByName.size() < 2 || config.bootstrap().forceNew()) return;
        var own = flags.urlsByName.getOrDefault(config.name(), config.urls().advertisedPeers());
        boolean same = isSameAddresses(restored.ownUrls(), Url.texts(own))
                && flags.urlsByName.values().stream().allMatch(given -> restored.peerUrls().values().stream()
                        .anyMatch(urls -> isSameAddresses(urls, Url.texts(given))));
        if (same) return;
        throw new ConfigException(config.dataDir() + " was restored as member " + restored.self() + " of the cluster "
                + restored.initialCluster() + ", but the flags start member " + config.name() + " of " + flags
                + ". Restore again into an empty directory with --name=" + config.name() + " --initial-cluster=" + flags
                + " --initial-advertise-peer-urls=" + String.join(",", Url.texts(own))
                + " --initial-cluster-token=" + config.bootstrap().token());
    }

    /** Returns the peer URLs of the other members, sorted. */
    public static List<String> otherPeerUrls(NodeConfig config) {
        return config.bootstrap().initialCluster().entrySet().stream()
                .filter(member -> !member.getKey().equals(config.name()))
                .flatMap(member -> member.getValue().stream().map(Url::text))
                .sorted()
                .toList();
    }

    /** Returns the input of the start protocol, without checking the flags. All initial members compute the same IDs (spec OP-38). */
    public static StartFlags startFlags(NodeConfig config) {
        var bootstrap = config.bootstrap();
        MembershipMode mode = bootstrap.autoJoin().isPresent()
                ? bootstrap.autoJoin().get()
                : new ManualMode(
                        new InitialCluster(config).initialMembers(),
                        bootstrap.existing(),
                        config.member().reconfiguration().maxLearners(),
                        InitialCluster::isSameAddresses);
        return new StartFlags(
                config.name(),
                bootstrap.token(),
                Url.texts(config.urls().advertisedPeers()),
                config.member().electionTimeout(),
                config.flags().duration("warm-up-duration"),
                bootstrap.replaceLostDisks(),
                bootstrap.forceNew(),
                mode);
    }

    private List<Member> initialMembers() {
        return urlsByName.entrySet().stream()
                .map(member -> initialMember(member.getKey(), Url.texts(member.getValue())))
                .sorted((a, b) -> Long.compareUnsigned(a.getID(), b.getID()))
                .toList();
    }

    private Member initialMember(String name, List<String> peerUrls) {
        return Member.newBuilder()
                .setID(MemberIds.initial(peerUrls, config.bootstrap().token()))
                .setName(name)
                .addAllPeerURLs(peerUrls.stream().sorted().toList())
                .build();
    }

    private static boolean isSameAddresses(Collection<String> one, Collection<String> other) {
        if (new HashSet<>(one).equals(new HashSet<>(other))) return true;
        try {
            return Hosts.resolveAll(one).equals(Hosts.resolveAll(other));
        } catch (UnknownHostException e) {
            return false;
        }
    }

    /** {@code name=url,name=url}, sorted. */
    @Override
    public String toString() {
        return urlsByName.entrySet().stream()
                .flatMap(member -> member.getValue().stream().map(url -> member.getKey() + "=" + url))
                .sorted()
                .collect(Collectors.joining(","));
    }
}
