package io.actd.actors.peer;

import java.net.URI;
import java.net.URISyntaxException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.apache.pekko.actor.Address;

/**
 * A peer URL: {@code http[s]://HOST:PORT} or {@code unix[s]://PATH}. Like etcd, and unlike {@link URI}, it accepts host names such as
 * {@code etcd_1}.
 *
 * @param host an IPv6 address without brackets; empty for all local addresses; the path of a Unix socket
 * @param port -1 for a Unix socket
 * @param dialHost the host to connect to: {@code host}, or one of its addresses
 */
public record PeerUrl(boolean tls, String host, int port, String dialHost) {
    /** Separates a URL from the address at which it is dialed. */
    public static final String AT = " at ";

    private static final Pattern TCP = Pattern.compile("(?i)http(s?)://(?:\\[([^]]+)]|([^:/\\[]*)):(\\d{1,5})");
    private static final Pattern UNIX = Pattern.compile("(?i)unix(s?):(?://)?(.+)");

    public PeerUrl(boolean tls, String host, int port) {
        this(tls, host, port, host);
    }

    /** Like {@link #parse}, and also accepts the result of {@code TcpNetwork.at}. */
    public static Optional<PeerUrl> parseWithAddress(String text) {
        int at = text.indexOf(AT);
        if (at < 0 || UNIX.matcher(text).matches()) return parse(text);
        return parse(text.substring(0, at))
                .map(url -> new PeerUrl(url.tls, url.host, url.port, text.substring(at + AT.length())));
    }

    /** Empty if the text is not a peer URL; a membership may hold any text (spec M-9). */
    public static Optional<PeerUrl> parse(String text) {
        var unix = UNIX.matcher(text);
        if (unix.matches()) return Optional.of(new PeerUrl(!unix.group(1).isEmpty(), unix.group(2), -1));
        var tcp = TCP.matcher(text);
        if (!tcp.matches() || Integer.parseInt(tcp.group(4)) > 65535) return Optional.empty();
        var host = tcp.group(2) == null ? tcp.group(3) : tcp.group(2).replace("%25", "%");
        return Optional.of(new PeerUrl(!tcp.group(1).isEmpty(), host, Integer.parseInt(tcp.group(4))));
    }

    /** Skips texts that are not peer URLs. */
    public static List<PeerUrl> parseAll(Collection<String> texts) {
        return texts.stream().flatMap(text -> parseWithAddress(text).stream()).toList();
    }

    /** The URLs that Pekko accepts as the address of an actor system. */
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

    public boolean unix() {
        return port < 0;
    }

    /** The name that the server's certificate must have. */
    public String serverName() {
        var name = unix() ? host.substring(host.lastIndexOf('/') + 1).replaceFirst(":\\d+$", "") : host;
        return name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
    }

    /** The host as written in a URI: an IPv6 address is in brackets. */
    public String uriHost() {
        return host.contains(":") ? "[" + host + "]" : host;
    }

    public Address address(String system) {
        return new Address("pekko", system, uriHost(), port);
    }

    @Override
    public String toString() {
        var suffix = tls ? "s://" : "://";
        return unix() ? "unix" + suffix + host : "http" + suffix + uriHost() + ":" + port;
    }
}
