package io.actd.extensions.api;

import io.actd.actors.peer.PeerUrl;
import io.actd.protocol.ServerUrl;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * A listen or advertise URL (spec V1).
 *
 * @param scheme http, https, unix or unixs
 * @param host without brackets; may be empty for http; the socket path for a Unix URL
 * @param port empty for Unix URLs
 * @param text the URL as given, with its scheme in lower case
 */
public record Url(String scheme, String host, String port, String text) {
    /**
     * Parses one URL, ignoring surrounding white space.
     *
     * @throws BadValueException with the message of V1
     */
    public static Url parse(String given) throws BadValueException {
        var text = given.trim();
        ServerUrl url;
        try {
            url = ServerUrl.parse(text);
        } catch (IllegalArgumentException e) {
            throw new BadValueException(String.valueOf(e.getMessage()));
        }
        if (!url.suffix().isEmpty()) throw new BadValueException("URL must not contain a path: " + text);
        // As in etcd, which derives the IDs of members from this text.
        var withScheme = url.scheme() + text.substring(url.scheme().length());
        return new Url(url.scheme(), url.host(), url.unix() ? "" : Integer.toString(url.port()), withScheme);
    }

    /**
     * Parses a comma-separated list, and returns it sorted and without duplicates.
     *
     * @throws BadValueException if an element is empty or not a valid URL
     */
    public static List<Url> parseList(String given) throws BadValueException {
        var texts = new TreeSet<String>();
        for (var part : given.split(",", -1)) texts.add(part.trim());
        var urls = new ArrayList<Url>();
        for (var text : texts) urls.add(parse(text));
        return List.copyOf(urls);
    }

    /**
     * Parses {@code n1=url,n2=url,n2=url} into peer URLs by member name, in the order given. Skips empty elements.
     *
     * @throws BadValueException if a name has no URL, or an invalid one
     */
    public static Map<String, List<Url>> parseMap(String given) throws BadValueException {
        var byName = new LinkedHashMap<String, List<Url>>();
        for (var part : given.split(",", -1)) {
            if (part.isBlank()) continue;
            var equals = part.indexOf('=');
            var name = equals < 0 ? part.trim() : part.substring(0, equals).trim();
            var url = equals < 0 ? "" : part.substring(equals + 1);
            if (url.isEmpty()) throw new BadValueException("empty URL given for \"" + name + "\"");
            byName.computeIfAbsent(name, n -> new ArrayList<>()).add(parse(url));
        }
        return byName;
    }

    /** Returns the URLs as they were given. */
    public static List<String> texts(List<Url> urls) {
        return urls.stream().map(Url::text).toList();
    }

    /** Returns whether the scheme is {@code https} or {@code unixs}. */
    public boolean secure() {
        return scheme.endsWith("s");
    }

    /** Returns whether this is a Unix domain socket. */
    public boolean unix() {
        return scheme.startsWith("unix");
    }

    /** Returns whether only processes on the same host can connect to this URL. */
    public boolean isLocal() {
        return unix() || PeerUrl.isLoopback(host);
    }

    /** Returns {@code host:port} for the given port, with an IPv6 address in brackets. */
    public String authority(int otherPort) {
        return (host.contains(":") ? "[" + host + "]" : host) + ":" + otherPort;
    }

    /**
     * Returns the TCP port.
     *
     * @throws NumberFormatException for a Unix URL
     */
    public int portNumber() {
        return Integer.parseInt(port);
    }

    @Override
    public String toString() {
        return text;
    }
}
