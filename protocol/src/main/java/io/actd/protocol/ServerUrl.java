package io.actd.protocol;

import com.google.common.net.HostAndPort;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * The parts of a server's URL: {@code http[s]://HOST:PORT} or {@code unix[s]://PATH} (spec V1). Like etcd, and unlike
 * {@link java.net.URI}, it accepts host names such as {@code etcd_1}, and an empty one.
 *
 * @param scheme {@code http}, {@code https}, {@code unix} or {@code unixs}
 * @param host an IPv6 address has no brackets; the path of a Unix socket
 * @param port -1 for a Unix socket
 * @param suffix the path, query and fragment that follow the port; usually empty
 */
public record ServerUrl(String scheme, String host, int port, String suffix) {
    private static final Pattern TCP = Pattern.compile("(?is)(https?)://([^/?#]*)(.*)");
    private static final Pattern UNIX = Pattern.compile("(?is)(unixs?):(?://)?(.+)");

    /**
     * Parses a URL, whose scheme may be in upper case.
     *
     * @throws IllegalArgumentException with etcd's message
     */
    public static ServerUrl parse(String text) {
        var unix = UNIX.matcher(text);
        if (unix.matches()) return new ServerUrl(unix.group(1).toLowerCase(Locale.ROOT), unix.group(2), -1, "");
        var tcp = TCP.matcher(text);
        if (!tcp.matches()) {
            throw new IllegalArgumentException("URL scheme must be http, https, unix, or unixs: " + text);
        }
        try {
            var address = HostAndPort.fromString(tcp.group(2));
            var host = address.getHost().replace("%25", "%"); // it separates the zone of an IPv6 address
            return new ServerUrl(tcp.group(1).toLowerCase(Locale.ROOT), host, address.getPort(), tcp.group(3));
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IllegalArgumentException("URL address does not have the form \"host:port\": " + text, e);
        }
    }

    /**
     * Parses the endpoint of a client, which is a URL or {@code HOST:PORT}. An empty host means this machine, and a
     * path is dropped.
     *
     * @param tls whether an endpoint without a scheme uses TLS
     * @throws IllegalArgumentException if the text has neither form
     */
    public static ServerUrl parseEndpoint(String text, boolean tls) {
        boolean hasScheme = text.contains("://") || UNIX.matcher(text).matches();
        var url = parse(hasScheme ? text : (tls ? "https://" : "http://") + text);
        return new ServerUrl(url.scheme, url.host.isEmpty() ? "localhost" : url.host, url.port, "");
    }

    /** Returns whether the scheme is {@code https} or {@code unixs}. */
    public boolean tls() {
        return scheme.endsWith("s");
    }

    /** Returns whether this is the URL of a Unix socket. */
    public boolean unix() {
        return port < 0;
    }

    /** Returns {@code HOST:PORT}, with an IPv6 address in brackets, or else the path of the Unix socket. */
    public String address() {
        return unix() ? host : (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
    }

    @Override
    public String toString() {
        return scheme + "://" + address() + suffix;
    }
}
