package io.actd.peer;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import java.util.Collection;
import java.util.Map;

/**
 * The Pekko settings of a member's actor system. Settings that do not depend on addresses are in {@code peer.conf},
 * each with its reason.
 */
public final class PeerConfig {
    private PeerConfig() {}

    /**
     * The settings to put before all others: {@code PeerConfig.of(…).withFallback(ConfigFactory.load())}. All members'
     * systems must have the same name.
     *
     * @param listen URL that Artery binds: {@link PeerPort#arteryUrl}, or a peer URL in tests without links
     * @param advertised the peer URLs that the other members know. A member with data takes them from the membership,
     *     not from its flags. One of them becomes the address of the actor system; all members choose the same
     * @throws IllegalArgumentException if a URL is malformed, if none can be advertised, or if only one of the two is
     *     https
     */
    public static Config of(String listen, Collection<String> advertised) {
        var bind = PeerUrl.parse(listen);
        var canonical = PeerUrl.canonical(advertised)
                .orElseThrow(() -> new IllegalArgumentException("no peer URL to advertise among " + advertised));
        var addresses = ConfigFactory.parseMap(
                Map.of(
                        "pekko.remote.artery.transport", transport(bind, canonical),
                        "pekko.remote.artery.bind.hostname", bind.host(),
                        "pekko.remote.artery.bind.port", bind.port(),
                        "pekko.remote.artery.canonical.hostname", canonical.host(),
                        "pekko.remote.artery.canonical.port", canonical.port()),
                "peer URLs");
        var fixed = ConfigFactory.parseResources(
                PeerConfig.class, "peer.conf", ConfigParseOptions.defaults().setAllowMissing(false));
        return addresses.withFallback(fixed);
    }

    /** With TLS the actor system needs an {@code SSLEngineProviderSetup}. */
    private static String transport(PeerUrl bind, PeerUrl canonical) {
        if (bind.tls() != canonical.tls()) {
            throw new IllegalArgumentException("one of the peer URLs is http, the other https");
        }
        return bind.tls() ? "tls-tcp" : "tcp";
    }
}
