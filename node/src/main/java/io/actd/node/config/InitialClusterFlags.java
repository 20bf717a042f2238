package io.actd.node.config;

import io.actd.actors.bootstrap.ManualMode;
import io.actd.actors.bootstrap.MembershipMode;
import io.actd.actors.bootstrap.StartFlags;
import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.ConfigException;
import io.actd.extensions.api.InitialCluster;
import io.actd.extensions.api.Url;
import io.actd.persistence.identity.MarkerFile;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Checks {@code --initial-cluster} against the other flags of a member. Validation errors use etcd's messages. */
public final class InitialClusterFlags {
    private InitialClusterFlags() {}

    /**
     * Runs all checks that need no other member (spec OP-33 a to d, OP-35).
     *
     * @throws ConfigException if the flags contradict each other
     */
    public static void check(NodeConfig config) throws ConfigException {
        var cluster = new InitialCluster(config.bootstrap().initialCluster());
        if (cluster.urlsByName().isEmpty()) {
            throw new ConfigException("initial cluster unset and no discovery endpoints found");
        }
        var own = cluster.checkedUrlsOf(config.name());
        // A joining member's URLs are those it was added with, whatever it advertises now.
        if (!config.bootstrap().existing()) checkAdvertised(config, own);
    }

    private static void checkAdvertised(NodeConfig config, List<Url> own) throws ConfigException {
        var advertised = config.urls().advertisedPeers();
        if (new HashSet<>(Url.texts(own)).equals(new HashSet<>(Url.texts(advertised)))) return;
        try {
            var inCluster = resolve(own);
            var advertisedAddresses = resolve(advertised);
            if (inCluster.equals(advertisedAddresses)) return;
            var advertisedText = String.join(",", Url.texts(advertised));
            var ownText = own.stream().map(u -> config.name() + "=" + u).collect(Collectors.joining(","));
            throw new ConfigException(
                    advertisedAddresses.containsAll(inCluster)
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
        var flags = new InitialCluster(config.bootstrap().initialCluster());
        if (flags.urlsByName().size() < 2 || config.bootstrap().forceNew()) return;
        var own = flags.urlsByName().getOrDefault(config.name(), config.urls().advertisedPeers());
        boolean same = isSameAddresses(restored.ownUrls(), Url.texts(own))
                && flags.urlsByName().values().stream().allMatch(given -> restored.peerUrls().values().stream()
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

    /**
     * Returns the input of the start protocol, without checking the flags. All initial members compute the same IDs
     * (spec OP-38).
     */
    public static StartFlags startFlags(NodeConfig config) {
        var bootstrap = config.bootstrap();
        MembershipMode mode = bootstrap.autoJoin().isPresent()
                ? bootstrap.autoJoin().get()
                : new ManualMode(
                        new InitialCluster(bootstrap.initialCluster()).members(bootstrap.token()),
                        bootstrap.existing(),
                        config.member().reconfiguration().maxLearners(),
                        InitialClusterFlags::isSameAddresses);
        return new StartFlags(
                config.name(),
                bootstrap.token(),
                Url.texts(config.urls().advertisedPeers()),
                config.member().electionTimeout(),
                bootstrap.replaceLostDisks(),
                bootstrap.forceNew(),
                mode);
    }

    private static boolean isSameAddresses(Collection<String> one, Collection<String> other) {
        if (new HashSet<>(one).equals(new HashSet<>(other))) return true;
        try {
            return resolve(Url.parseList(String.join(",", one)))
                    .equals(resolve(Url.parseList(String.join(",", other))));
        } catch (UnknownHostException | BadValueException e) {
            return false;
        }
    }

    /** Returns the URLs with host names replaced by addresses. Unix URLs are unchanged. */
    private static Set<String> resolve(Collection<Url> urls) throws UnknownHostException {
        var resolved = new TreeSet<String>();
        for (var url : urls) {
            resolved.add(
                    url.unix()
                            ? url.text()
                            : url.scheme() + "://"
                                    + InetAddress.getByName(url.host()).getHostAddress() + ":" + url.port());
        }
        return resolved;
    }
}
