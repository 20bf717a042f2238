package io.actd.extensions.managed;

import io.actd.extensions.api.AutoJoin;
import io.actd.extensions.api.Flags;
import io.actd.extensions.api.Url;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.protocol.join.ProcessFlags;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Reads the flags of managed membership. An invalid value causes an {@link IllegalArgumentException} with a message for
 * the operator.
 */
final class ManagedFlags {
    private ManagedFlags() {}

    static boolean isEnabled(Flags flags) {
        return flags.number("voters") != 0;
    }

    /** Validates and reads the flags; empty for manual membership. */
    static Optional<AutoJoin> mode(Flags flags, Supplier<List<Url>> discovered) {
        if (!isEnabled(flags)) {
            for (var flag : List.of(
                    "initial-members",
                    "discovery-peer-urls",
                    "zone",
                    "leader-zone",
                    "voter-grace-period",
                    "replica-grace-period")) {
                if (!flags.isDefault(flag)) throw new IllegalArgumentException("--" + flag + " needs --voters");
            }
            return Optional.empty();
        }
        var settings = settings(flags);
        var process = ProcessFlags.newBuilder()
                .setToken(flags.text("initial-cluster-token"))
                .setName(flags.text("name"))
                .addAllPeerUrls(Url.texts(flags.urls("initial-advertise-peer-urls")))
                .addAllInitialMembers(initialMembers(flags))
                .setVoters(settings.getVoters())
                .setLeaderZone(settings.getLeaderZone())
                .setServerVersion(ServerVersion.CURRENT.toString())
                .setReplaceLostDisks(flags.bool("replace-lost-disks"))
                .build();
        var error = JoinAcceptor.check(process);
        if (error != null) throw new IllegalArgumentException("with --voters, " + error);
        var configured = discoveryUrls(flags);
        Supplier<List<Url>> all = () ->
                Stream.concat(configured.stream(), discovered.get().stream()).toList();
        return Optional.of(new ManagedMode(process, all, flags.text("zone")));
    }

    /** Returns the initial values of the replicated settings. */
    static MembershipSettings settings(Flags flags) {
        for (var flag : List.of("zone", "leader-zone")) {
            if (!ManagedCommands.isZone(flags.text(flag))) {
                throw new IllegalArgumentException(
                        "--" + flag + " must have at most 63 letters, digits, dots, hyphens and underscores");
            }
        }
        var settings = MembershipSettings.newBuilder()
                .setVoters(Math.clamp(flags.number("voters"), 0, Integer.MAX_VALUE))
                .setVoterGraceMillis(flags.duration("voter-grace-period").toMillis())
                .setReplicaGraceMillis(flags.duration("replica-grace-period").toMillis());
        flags.optional("leader-zone").ifPresent(settings::setLeaderZone);
        var error = ManagedCommands.check(settings.build());
        if (error != null) {
            throw new IllegalArgumentException(
                    "invalid --voters, --voter-grace-period or --replica-grace-period: " + error);
        }
        return settings.build();
    }

    private static Set<String> initialMembers(Flags flags) {
        var given = flags.list("initial-members");
        var withUrls = flags.urlMap("initial-cluster").keySet();
        if (!given.isEmpty() && !withUrls.isEmpty()) {
            throw new IllegalArgumentException("--initial-members and --initial-cluster are mutually exclusive");
        }
        var names = new TreeSet<>(given);
        if (names.size() < given.size() || names.stream().anyMatch(name -> name.contains("="))) {
            throw new IllegalArgumentException("--initial-members must list distinct names, such as m1,m2,m3");
        }
        names.addAll(withUrls);
        if (names.size() > ManagedTable.MAX_MEMBERS) {
            throw new IllegalArgumentException(
                    "with --voters, a cluster has at most " + ManagedTable.MAX_MEMBERS + " members");
        }
        return flags.text("initial-cluster-state").equals("existing") ? Set.of() : names;
    }

    private static List<Url> discoveryUrls(Flags flags) {
        for (var flag : List.of("discovery-srv", "discovery-endpoints")) {
            if (flags.optional(flag).isPresent()) {
                throw new IllegalArgumentException(
                        "--voters and --" + flag + " are mutually exclusive; use --discovery-peer-urls");
            }
        }
        var urls = new ArrayList<>(flags.urls("discovery-peer-urls"));
        flags.urlMap("initial-cluster").values().forEach(urls::addAll);
        if (urls.isEmpty()) {
            throw new IllegalArgumentException(
                    "--voters needs --discovery-peer-urls or --initial-cluster, to find the other members");
        }
        return List.copyOf(urls);
    }

    /** Returns the defaults of the member's name and of its advertised URLs. */
    static Map<String, String> defaults(Flags flags) {
        var defaults = new HashMap<String, String>();
        if (!flags.isSet("name") && !flags.urlMap("initial-cluster").containsKey(flags.text("name"))) {
            // The first label of the host name is the name of the pod in Kubernetes.
            defaults.put("name", localHost("name").getHostName().replaceFirst("\\..*", ""));
            // The data directory must not move when the host is renamed.
            defaults.put("data-dir", flags.optional("data-dir").orElse(flags.text("name") + ".etcd"));
        }
        if (!flags.isSet("initial-advertise-peer-urls")) {
            defaults.put(
                    "initial-advertise-peer-urls",
                    advertised(flags.urls("listen-peer-urls"), "initial-advertise-peer-urls"));
        }
        if (!flags.isSet("advertise-client-urls")) {
            defaults.put(
                    "advertise-client-urls", advertised(flags.urls("listen-client-urls"), "advertise-client-urls"));
        }
        return defaults;
    }

    /** Replaces a wildcard address by the host name. Loopback and Unix URLs are left out if there are others. */
    private static String advertised(List<Url> listenUrls, String flag) {
        var urls = new ArrayList<Url>();
        for (var url : listenUrls) {
            if (url.unix() || !url.host().matches("[0.:]*")) {
                urls.add(url);
                continue;
            }
            var host = localHost(flag).getCanonicalHostName();
            if (host.startsWith("localhost") || host.contains(":")) {
                throw new IllegalArgumentException("this host has no usable name (" + host + "); set --" + flag);
            }
            urls.add(new Url(url.scheme(), host, url.port(), url.scheme() + "://" + host + ":" + url.port()));
        }
        var remote = urls.stream().filter(url -> !url.isLocal()).toList();
        return String.join(",", Url.texts(remote.isEmpty() ? urls : remote));
    }

    private static InetAddress localHost(String flag) {
        try {
            return InetAddress.getLocalHost();
        } catch (UnknownHostException e) {
            throw new IllegalArgumentException(
                    "cannot resolve the name of this host (" + e.getMessage() + "); set --" + flag, e);
        }
    }
}
