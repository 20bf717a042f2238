package io.actd.peer;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;

/**
 * A peer URL, {@code http://HOST:PORT} or {@code https://HOST:PORT}.
 *
 * @param host as written, an IPv6 address in brackets
 */
record PeerUrl(boolean tls, String host, int port) {
    /** @throws IllegalArgumentException if the text is no such URL */
    static PeerUrl parse(String text) {
        URI uri;
        try {
            uri = new URI(text);
        } catch (URISyntaxException e) {
            throw new IllegalArgumentException("not a peer URL: " + text, e);
        }
        var scheme = uri.getScheme() == null ? "" : uri.getScheme().toLowerCase(Locale.ROOT);
        boolean tls = scheme.equals("https");
        if ((!tls && !scheme.equals("http")) || uri.getHost() == null || uri.getPort() < 0) {
            throw new IllegalArgumentException("a peer URL is http://HOST:PORT or https://HOST:PORT, not " + text);
        }
        return new PeerUrl(tls, uri.getHost(), uri.getPort());
    }

    /**
     * The advertised URL that is the address of the member's actor system: the first in the order of characters, so
     * that all members choose the same. Texts that are no peer URL are skipped, since a membership may hold any text.
     * Empty if no URL is left.
     */
    static Optional<PeerUrl> canonical(Collection<String> advertised) {
        return advertised.stream().sorted().flatMap(PeerUrl::parsed).findFirst();
    }

    private static Stream<PeerUrl> parsed(String text) {
        try {
            return Stream.of(parse(text));
        } catch (IllegalArgumentException e) {
            return Stream.empty();
        }
    }

    String authority() {
        return host + ":" + port;
    }

    Address address(String system) {
        return new Address("pekko", system, host, port);
    }
}
