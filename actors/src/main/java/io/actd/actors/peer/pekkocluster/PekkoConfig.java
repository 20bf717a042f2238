package io.actd.actors.peer.pekkocluster;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import io.actd.actors.peer.PeerNetwork;
import io.actd.actors.peer.PeerUrl;
import java.lang.module.ModuleDescriptor;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.util.Version;

/**
 * Builds the Pekko settings of a member's actor system, which must override all other settings. Those that do not
 * depend on addresses are in {@code peer.conf}. The actor systems of all members must have the same name.
 */
public final class PekkoConfig {
    /** The prefix of the role that names a node's zone. */
    public static final String ZONE_ROLE = "zone-";

    private static final String ARTERY = "pekko.remote.artery.";
    private static final String HAS_TLS = "actd.peer.artery-tls";

    /** Artery's sockets: the relay's 128 connections, two to each of 32 members, and some that are being closed. */
    private static final int MAX_CHANNELS = 256;

    private PekkoConfig() {}

    /**
     * Returns the settings of an actor system with Artery and Pekko Cluster. It also needs {@link ArteryEngines#setup}.
     *
     * @param bind a free port on loopback, to which the peer port relays Artery's connections
     * @param urls peer URLs that lead to this process. The first that Pekko accepts becomes the address of the actor
     *     system. Without one, the member forms a Pekko cluster of its own
     * @param onlyTls whether the peer port requires TLS; then Artery's port does, too
     */
    public static Config of(InetSocketAddress bind, List<String> urls, boolean onlyTls) {
        var loopback = new PeerUrl(onlyTls, bind.getAddress().getHostAddress(), bind.getPort());
        var canonical = canonical(urls, onlyTls).orElse(loopback);
        var addresses = Map.of(
                HAS_TLS,
                canonical.tls(),
                "pekko.io.tcp.max-channels",
                MAX_CHANNELS,
                ARTERY + "bind.hostname",
                loopback.uriHost(),
                ARTERY + "bind.port",
                loopback.port(),
                ARTERY + "canonical.hostname",
                canonical.uriHost(),
                ARTERY + "canonical.port",
                canonical.port());
        return ConfigFactory.parseMap(addresses, "peer URLs").withFallback(defaults());
    }

    /**
     * Returns the settings that precede those of {@link #of} if the secret is required: Artery can prove it only in a
     * TLS handshake.
     */
    public static Config withSecret() {
        return ConfigFactory.parseMap(Map.of(HAS_TLS, true));
    }

    /**
     * Returns the settings for what gossip says about this member.
     *
     * @param zone empty for none
     * @param release the version of actd, such as {@code 1.0.0} or {@code 1.0.0-rc.1}
     */
    public static Config attributes(String zone, String release) {
        var roles = ConfigFactory.parseMap(
                Map.of("pekko.cluster.roles", zone.isEmpty() ? List.of() : List.of(ZONE_ROLE + zone)));
        // Pekko 1.7.0 rejects a dot in the pre-release part.
        var parts = release.replaceFirst("\\+.*", "").split("-", 2);
        var version = parts.length == 1 ? parts[0] : parts[0] + "-" + parts[1].replace('.', '-');
        return roles.withFallback(ConfigFactory.parseMap(Map.of("pekko.cluster.app-version", version)));
    }

    /**
     * Returns whether one {@code app-version} of {@link #attributes} is a later release than another. Pekko's own order
     * puts a release before its release candidates, and {@code rc-10} before {@code rc-9}.
     */
    static boolean isLater(Version one, Version other) {
        return ModuleDescriptor.Version.parse(one.version()).compareTo(ModuleDescriptor.Version.parse(other.version()))
                > 0;
    }

    /** Returns the settings of an actor system without Artery and Pekko Cluster. Raft needs neither. */
    public static Config withoutCluster() {
        var local = Map.ofEntries(
                Map.entry("pekko.actor.provider", "local"),
                Map.entry("pekko.extensions", List.of()),
                // Leaves out the serializers, which load hundreds of classes.
                Map.entry("pekko.library-extensions", List.of("org.apache.pekko.stream.SystemMaterializer$")));
        return ConfigFactory.parseMap(local).withFallback(defaults());
    }

    private static Config defaults() {
        return ConfigFactory.parseResources(
                PeerNetwork.class, "peer.conf", ConfigParseOptions.defaults().setAllowMissing(false));
    }

    /**
     * Returns the URL of an actor system with the settings of {@link #of}; empty if the other members cannot reach it.
     */
    public static String arteryUrl(List<String> urls, boolean onlyTls) {
        return canonical(urls, onlyTls).map(PeerUrl::toString).orElse("");
    }

    private static Optional<PeerUrl> canonical(List<String> urls, boolean onlyTls) {
        return PeerUrl.forArtery(urls).stream()
                .filter(url -> !onlyTls || url.tls())
                .findFirst();
    }

    /** Returns the address on which Artery listens under the settings of {@link #of}. */
    public static InetSocketAddress arteryBindAddress(Config config) {
        return new InetSocketAddress(config.getString(ARTERY + "bind.hostname"), config.getInt(ARTERY + "bind.port"));
    }

    /** Returns whether Artery requires TLS under these settings. */
    public static boolean arteryHasTls(Config config) {
        return config.getBoolean(HAS_TLS);
    }
}
