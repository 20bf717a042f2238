package io.actd.node.config;

import io.actd.actors.bootstrap.JoinAcceptor;
import io.actd.node.flag.ConfigException;
import io.actd.node.flag.FlagValues;
import io.actd.node.flag.Url;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.protocol.join.ProcessFlags;
import io.actd.statemachine.cluster.ManagedCommands;
import io.actd.statemachine.cluster.ManagedTable;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * The flags of managed membership, which {@code --voters} turns on.
 *
 * @param process what this process tells the others about itself
 * @param settings the initial values of the replicated settings
 * @param discoveryUrls the input of {@link PeerDiscovery}; not empty
 */
public record ManagedFlags(ProcessFlags process, MembershipSettings settings, List<Url> discoveryUrls) {
    private static final List<String> DEPENDENT = List.of(
            "initial-members",
            "discovery-peer-urls",
            "zone",
            "leader-zone",
            "voter-grace-period",
            "replica-grace-period");

    static boolean isEnabled(FlagValues flags) {
        return flags.number("voters") != 0;
    }

    /** Validates and reads the flags; empty for manual membership. */
    static Optional<ManagedFlags> of(FlagValues flags) throws ConfigException {
        if (!isEnabled(flags)) {
            for (var flag : flags.changedFlags())
                if (DEPENDENT.contains(flag.name())) throw new ConfigException("--" + flag.name() + " needs --voters");
            return Optional.empty();
        }
        var settings = settings(flags);
        var process = ProcessFlags.newBuilder()
                .setToken(flags.text("initial-cluster-token"))
                .setName(name(flags))
                .addAllPeerUrls(
                        MemberIdentity.texts(advertised(flags, "initial-advertise-peer-urls", "listen-peer-urls")))
                .addAllInitialMembers(initialMembers(flags))
                .setVoters(settings.getVoters())
                .setLeaderZone(settings.getLeaderZone())
                .setServerVersion(ServerVersion.CURRENT.toString())
                .setReplaceLostDisks(flags.bool("replace-lost-disks"))
                .build();
        var error = JoinAcceptor.check(process);
        if (error != null) throw new ConfigException("with --voters, " + error);
        return Optional.of(new ManagedFlags(process, settings, discoveryUrls(flags)));
    }

    private static MembershipSettings settings(FlagValues flags) throws ConfigException {
        for (var flag : List.of("zone", "leader-zone"))
            if (!ManagedCommands.isZone(flags.text(flag)))
                throw new ConfigException(
                        "--" + flag + " must have at most 63 letters, digits, dots, hyphens and underscores");
        var settings = MembershipSettings.newBuilder()
                .setVoters(Math.clamp(flags.number("voters"), 0, Integer.MAX_VALUE))
                .setVoterGraceMillis(flags.duration("voter-grace-period").toMillis())
                .setReplicaGraceMillis(flags.duration("replica-grace-period").toMillis());
        flags.optional("leader-zone").ifPresent(settings::setLeaderZone);
        var error = ManagedCommands.check(settings.build());
        if (error != null)
            throw new ConfigException("invalid --voters, --voter-grace-period or --replica-grace-period: " + error);
        return settings.build();
    }

    private static Set<String> initialMembers(FlagValues flags) throws ConfigException {
        var given = flags.list("initial-members");
        var withUrls = flags.urlMap("initial-cluster").keySet();
        if (!given.isEmpty() && !withUrls.isEmpty())
            throw new ConfigException("--initial-members and --initial-cluster are mutually exclusive");
        var names = new TreeSet<>(given);
        if (names.size() < given.size() || names.stream().anyMatch(name -> name.contains("=")))
            throw new ConfigException("--initial-members must list distinct names, such as m1,m2,m3");
        names.addAll(withUrls);
        if (names.size() > ManagedTable.MAX_MEMBERS)
            throw new ConfigException("with --voters, a cluster has at most " + ManagedTable.MAX_MEMBERS + " members");
        return flags.text("initial-cluster-state").equals("existing") ? Set.of() : names;
    }

    private static List<Url> discoveryUrls(FlagValues flags) throws ConfigException {
        for (var flag : List.of("discovery-srv", "discovery-endpoints"))
            if (flags.optional(flag).isPresent())
                throw new ConfigException(
                        "--voters and --" + flag + " are mutually exclusive; use --discovery-peer-urls");
        var urls = new ArrayList<>(flags.urls("discovery-peer-urls"));
        flags.urlMap("initial-cluster").values().forEach(urls::addAll);
        if (urls.isEmpty())
            throw new ConfigException(
                    "--voters needs --discovery-peer-urls or --initial-cluster, to find the other members");
        return List.copyOf(urls);
    }

    /** Defaults to the first label of the host name, which in Kubernetes is the name of the pod. */
    private static String name(FlagValues flags) throws ConfigException {
        if (flags.isSet("name") || flags.urlMap("initial-cluster").containsKey(flags.text("name")))
            return flags.text("name");
        return localHost("name").getHostName().replaceFirst("\\..*", "");
    }

    /** Returns the URLs of an advertise flag. With managed membership they default to the listen URLs, with the host name for a wildcard address. */
    static List<Url> advertised(FlagValues flags, String flag, String listenFlag) throws ConfigException {
        if (!isEnabled(flags) || flags.isSet(flag)) return flags.urls(flag);
        var urls = new TreeSet<>(Comparator.comparing(Url::text));
        for (var url : flags.urls(listenFlag)) {
            if (url.unix() || !url.host().matches("[0.:]*")) {
                urls.add(url);
                continue;
            }
            var host = localHost(flag).getCanonicalHostName();
            if (host.startsWith("localhost") || host.contains(":"))
                throw new ConfigException("this host has no usable name (" + host + "); set --" + flag);
            urls.add(new Url(url.scheme(), host, url.port(), url.scheme() + "://" + host + ":" + url.port()));
        }
        var remote = urls.stream()
                .filter(url -> !url.unix() && !url.host().matches("localhost|127\\..*|::1"))
                .toList();
        return remote.isEmpty() ? List.copyOf(urls) : remote;
    }

    private static InetAddress localHost(String flag) throws ConfigException {
        try {
            return InetAddress.getLocalHost();
        } catch (UnknownHostException e) {
            throw new ConfigException("cannot resolve the name of this host (" + e.getMessage() + "); set --" + flag);
        }
    }
}
