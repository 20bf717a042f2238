package io.actd.pekko.embedded;

import static java.util.stream.Collectors.joining;

import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import io.actd.extensions.api.BadValueException;
import io.actd.extensions.api.Url;
import io.actd.pekko.ClusterJoin;
import io.actd.pekko.StartupCheck;
import io.actd.protocol.PluginKeys;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.Address;

/**
 * The settings under {@code actd.embedded}, which {@code actd-embedded.conf} describes. The methods throw a
 * {@link ConfigException} that names an invalid setting.
 *
 * @param config the whole configuration of an actor system
 */
record EmbeddedSettings(Config config) {
    private static final String PREFIX = "actd.embedded.";
    private static final String ARTERY = "pekko.remote.artery.";

    /**
     * What a node must be able to write on a full store: its leases, and what Cluster Sharding remembers. Otherwise a
     * crash would end all nodes, and nobody could make room.
     */
    private static final List<String> EXEMPT_KEYS = List.of(
            PluginKeys.LEASE,
            PluginKeys.LOAN,
            "stopping/",
            PluginKeys.JOURNAL + "/sharding/",
            PluginKeys.JOURNAL_ID + "/sharding/",
            PluginKeys.SNAPSHOT + "/sharding/");

    /** The values of {@code mode}. */
    enum Mode {
        CLUSTER,
        TEMPORARY,
        OFF
    }

    EmbeddedSettings {
        StartupCheck.requireEmbeddedConf(config);
        if (mode(config) != Mode.OFF) requireNoOtherStore(config);
    }

    private static void requireNoOtherStore(Config config) {
        if (!config.getAnyRef("actd.endpoints").equals(List.of("no-member-known.invalid:2379"))) {
            throw new ConfigException.BadValue(
                    "actd.endpoints", "the nodes find the embedded members themselves, so remove this setting");
        }
        if (config.getStringList("pekko.extensions").contains(ClusterJoin.class.getName())) {
            throw new ConfigException.BadValue(
                    "pekko.extensions",
                    "ClusterJoin needs a running store, but embedded members need the cluster to find each other; use seed nodes or Cluster Bootstrap");
        }
    }

    Mode mode() {
        return mode(config);
    }

    private static Mode mode(Config config) {
        return switch (config.getString(PREFIX + "mode")) {
            case "cluster" -> Mode.CLUSTER;
            case "temporary" -> Mode.TEMPORARY;
            case "off" -> Mode.OFF;
            default -> throw invalid("mode", "it must be cluster, temporary or off");
        };
    }

    String role() {
        return config.getString(PREFIX + "role");
    }

    Url clientUrl(Address node) {
        return url(node, "client-port-offset");
    }

    Url peerUrl(Address node) {
        return url(node, "peer-port-offset");
    }

    private Url url(Address node, String offset) {
        var scheme = tls("trusted-ca").isEmpty() ? "http://" : "https://";
        int port = node.getPort().orElseThrow() + config.getInt(PREFIX + offset);
        try {
            return Url.parse(scheme + HostAndPort.fromParts(node.getHost().orElseThrow(), port));
        } catch (BadValueException | IllegalArgumentException e) {
            throw invalid(offset, "it gives no URL for " + node + ": " + e.getMessage());
        }
    }

    private String tls(String file) {
        return config.getString("actd.tls." + file);
    }

    /** Returns the flags of the member of this node. Blocks on DNS. */
    Map<String, String> flags(Address self) {
        if (config.getInt(ARTERY + "canonical.port") == 0) {
            throw new ConfigException.BadValue(
                    ARTERY + "canonical.port", "a node with the role " + role() + " needs a fixed port");
        }
        var host = bindHost(self);
        int port = config.getString(ARTERY + "bind.port").isEmpty()
                ? self.getPort().orElseThrow()
                : config.getInt(ARTERY + "bind.port");
        var bound = new Address(self.protocol(), self.system(), InetAddresses.toUriString(host), port);

        var flags = new HashMap<String, String>();
        flags.put("name", config.getString(PREFIX + "name"));
        flags.put("data-dir", dataDir());
        flags.put("voters", config.getString(PREFIX + "voters"));
        flags.put("initial-members", String.join(",", initialMembers()));
        flags.put("initial-cluster-token", self.system());
        flags.put("listen-client-urls", clientUrl(bound).text());
        flags.put("advertise-client-urls", clientUrl(self).text());
        flags.put("listen-peer-urls", peerUrl(bound).text());
        flags.put("initial-advertise-peer-urls", peerUrl(self).text());
        flags.put("discovery-peer-urls", peerUrl(self).text());
        addSecurity(flags);
        flags.putAll(furtherFlags());
        flags.values().removeIf(String::isEmpty);

        if (!host.isLoopbackAddress()
                && !"true".equals(flags.get("client-cert-auth"))
                && !config.getBoolean(PREFIX + "allow-clients-without-certificate")) {
            throw new ConfigException.BadValue(
                    "actd.tls",
                    "whoever reaches " + clientUrl(self)
                            + " could read and change all data; set trusted-ca, certificate and key, or on a trusted network set "
                            + PREFIX + "allow-clients-without-certificate = on");
        }
        return flags;
    }

    /** Returns the flags that do not depend on the node. */
    Map<String, String> furtherFlags() {
        var flags = new HashMap<String, String>();
        var prefix = config.getString("actd.prefix");
        flags.put(
                "nospace-exempt-prefixes",
                EXEMPT_KEYS.stream().map(prefix::concat).collect(joining(",")));
        var further = config.getConfig(PREFIX + "flags");
        further.root().keySet().forEach(flag -> flags.put(flag, further.getString(flag)));
        return flags;
    }

    /** The secret is required with TLS too, because a client's certificate must not admit it as a member. */
    private void addSecurity(Map<String, String> flags) {
        var secret = config.getString(PREFIX + "peer-secret-file");
        if (secret.isEmpty()) {
            throw invalid(
                    "peer-secret-file", "the members need a shared secret; create one with: openssl rand -hex 32");
        }
        flags.put("peer-secret-file", secret);
        if (tls("certificate").isEmpty()) return;
        if (tls("trusted-ca").isEmpty()) {
            throw new ConfigException.BadValue("actd.tls.trusted-ca", "a member needs it to verify its clients");
        }
        for (var side : List.of("", "peer-")) {
            flags.put(side + "cert-file", tls("certificate"));
            flags.put(side + "key-file", tls("key"));
            flags.put(side + "trusted-ca-file", tls("trusted-ca"));
            flags.put(side + "client-cert-auth", "true");
        }
    }

    private InetAddress bindHost(Address self) {
        var name = config.getString(ARTERY + "bind.hostname");
        try {
            return switch (name) {
                case "" -> InetAddress.getByName(self.getHost().orElseThrow());
                case "<getHostAddress>", "<getHostName>" -> InetAddress.getLocalHost();
                default -> InetAddress.getByName(name);
            };
        } catch (UnknownHostException e) {
            throw new ConfigException.BadValue(ARTERY + "bind.hostname", "cannot resolve " + e.getMessage(), e);
        }
    }

    /** The directory is not created, because it may be a volume that is not mounted. */
    private String dataDir() {
        var dir = config.getString(PREFIX + "data-dir");
        if (dir.isEmpty()) {
            throw invalid("data-dir", "a node with the role " + role() + " needs a directory that outlives it");
        }
        if (!Files.isDirectory(Path.of(dir))) {
            throw invalid(
                    "data-dir", "there is no directory " + Path.of(dir).toAbsolutePath() + "; mount or create it");
        }
        return dir;
    }

    private List<String> initialMembers() {
        var names = config.getStringList(PREFIX + "initial-members");
        int voters = config.getInt(PREFIX + "voters");
        if (!names.isEmpty() && names.size() < voters && !config.getBoolean(PREFIX + "allow-fewer-initial-members")) {
            throw invalid(
                    "initial-members",
                    voters
                            + " voters need at least as many names, because fewer nodes with empty disks could create a second store");
        }
        return names;
    }

    private static ConfigException invalid(String setting, String problem) {
        return new ConfigException.BadValue(PREFIX + setting, problem);
    }
}
