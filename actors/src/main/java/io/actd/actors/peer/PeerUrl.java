package io.actd.actors.peer;

import com.google.common.net.InetAddresses;
import io.actd.protocol.ServerUrl;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * The {@link ServerUrl} of a peer, and the address at which it is dialed.
 *
 * @param host an IPv6 address without brackets; empty for all local addresses; the path of a Unix socket
 * @param port -1 for a Unix socket
 * @param dialHost the host to connect to: {@code host}, or one of its addresses
 */
public record PeerUrl(boolean tls, String host, int port, String dialHost) {
    /** Separates a URL from the address at which it is dialed. */
    public static final String AT = " at ";

    /** Creates a URL that is dialed at its own host. */
    public PeerUrl(boolean tls, String host, int port) {
        this(tls, host, port, host);
    }

    /** Parses a peer URL that may be followed by {@link #AT} and the address to dial; empty if the text is none. */
    public static Optional<PeerUrl> parseWithAddress(String text) {
        int at = text.indexOf(AT);
        if (at < 0 || parse(text).filter(PeerUrl::unix).isPresent()) return parse(text);
        return parse(text.substring(0, at))
                .map(url -> new PeerUrl(url.tls, url.host, url.port, text.substring(at + AT.length())));
    }

    /** Parses a peer URL. The result is empty for any other text, which a membership may hold (spec M-9). */
    public static Optional<PeerUrl> parse(String text) {
        try {
            return Optional.of(ServerUrl.parse(text))
                    .filter(url -> url.suffix().isEmpty())
                    .map(url -> new PeerUrl(url.tls(), url.host(), url.port()));
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Parses each text with {@link #parseWithAddress}, and skips those that are not peer URLs. */
    public static List<PeerUrl> parseAll(Collection<String> texts) {
        return texts.stream().flatMap(text -> parseWithAddress(text).stream()).toList();
    }

    /** Returns those of the URLs that Pekko accepts as the address of an actor system. */
    public static List<PeerUrl> forArtery(Collection<String> texts) {
        return parseAll(texts).stream().filter(PeerUrl::isStrictUri).toList();
    }

    private boolean isStrictUri() {
        try {
            return !unix() && new URI(toString()).getHost() != null;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    /** Returns whether this is the URL of a Unix socket. */
    public boolean unix() {
        return port < 0;
    }

    /** Returns whether only processes on the same host can connect to this URL. */
    public boolean isLocal() {
        return unix() || isLoopback(host);
    }

    /** Returns whether a host is {@code localhost} or a loopback address. It resolves no name. */
    public static boolean isLoopback(String host) {
        return host.equalsIgnoreCase("localhost")
                || (InetAddresses.isInetAddress(host)
                        && InetAddresses.forString(host.replaceFirst("%.*", "")).isLoopbackAddress());
    }

    /** Returns the name that the server's certificate must have. */
    public String serverName() {
        var name = unix() ? host.substring(host.lastIndexOf('/') + 1).replaceFirst(":\\d+$", "") : host;
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    /** Returns the host as it is written in a URI, where an IPv6 address is in brackets. */
    public String uriHost() {
        return host.contains(":") ? "[" + host + "]" : host;
    }

    /** Returns the address that an actor system with this name has at this URL. */
    public Address address(String system) {
        return new Address("pekko", system, uriHost(), port);
    }

    @Override
    public String toString() {
        var suffix = tls ? "s://" : "://";
        return unix() ? "unix" + suffix + host : "http" + suffix + uriHost() + ":" + port;
    }
}
