package io.actd.protocol;

import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which web pages may send requests to an HTTP port. It does not restrict clients other than browsers.
 * Immutable.
 *
 * <p>Withholding the CORS headers is not enough: a form, a {@code text/plain} POST and a WebSocket need no preflight
 * request. And a page whose own name is pointed at this server (DNS rebinding) has the server's origin, so the name in
 * a browser's request must be known too.
 *
 * <p>The rules rest on what a page cannot do (Fetch Standard; Fetch Metadata Request Headers). It cannot set
 * {@code Host}, {@code Origin}, {@code Connection} or {@code Sec-Fetch-*}, nor remove {@code Accept-Language}. It can
 * add a header of its own only to a request for its own origin. Browsers send {@code Sec-Fetch-Site} only over TLS, to
 * {@code localhost} and to loopback addresses.
 */
public final class OriginPolicy {
    /** Stands for all origins. */
    public static final String ANY = "*";

    /** For a port that no page needs. A browser can open it by its address, or through a proxy. */
    public static final OriginPolicy NO_OTHER_ORIGINS = new OriginPolicy(Set.of(), Set.of());

    /** An origin as browsers write it. Some WebSocket libraries send a URL with a path, or a bare host. */
    private static final Pattern ORIGIN = Pattern.compile("null|[^/]+://[^/]*");

    /** The hosts that nobody can register in the public DNS: addresses, single labels, and those of RFC 6761 §6.3. */
    private static final Pattern FIXED_HOST = Pattern.compile("[^.]*|[0-9.]+|\\[.*]|(.*\\.)?localhost\\.?");

    /** PowerShell and monitoring services begin their names like a browser. */
    private static final Pattern BROWSER_AGENT = Pattern.compile("Mozilla/(?!.*(PowerShell|\\(compatible;))");

    private static final Pattern PORT = Pattern.compile(":[0-9]*$");

    /**
     * The head of a request.
     *
     * @param headers returns the first value of a header, whatever the case of its name; null if it is absent
     * @param authority the {@code HOST[:PORT]} that the client has asked for; null if it has named none
     * @param tls whether the connection to this server has TLS
     * @param localPort the port at which the connection has arrived; 0 for a Unix socket
     */
    public record Request(
            String method,
            Function<String, @Nullable String> headers,
            @Nullable String authority,
            boolean tls,
            int localPort) {
        private String header(String name) {
            var value = headers.apply(name);
            return value == null ? "" : value;
        }

        private boolean has(String name) {
            return headers.apply(name) != null;
        }

        private boolean isWebSocket() {
            return has("Sec-WebSocket-Key");
        }

        private @Nullable String forwardedHost() {
            return headers.apply("X-Forwarded-Host");
        }

        private String target() {
            return authority == null ? "" : authority.toLowerCase(Locale.ROOT);
        }

        private String targetOrigin() {
            return (tls ? "https://" : "http://") + target();
        }
    }

    private final Set<String> origins;
    private final Set<String> hosts;

    /**
     * Creates a policy.
     *
     * @param origins the other origins whose pages may send requests, or {@link #ANY}
     * @param hosts the host names that belong to this server, apart from those in {@code origins}
     */
    public OriginPolicy(Set<String> origins, Set<String> hosts) {
        this.origins = Set.copyOf(origins);
        this.hosts = Stream.concat(hosts.stream(), origins.stream().map(origin -> hostOf(authorityOf(origin))))
                .map(host -> host.toLowerCase(Locale.ROOT))
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Returns the text of the 403 response to a request that must not be served, or null if it may be. */
    public @Nullable String refusal(Request request) {
        if (origins.contains(ANY)) return null;
        var origin = request.header("Origin");
        if (origins.contains(origin) || !isFromBrowser(request, origin)) return null;
        if (!isSameOrigin(request, origin)) return "actd: the origin of this request is not in --cors\n";
        return isOwnHost(request, origin)
                ? null
                : "actd: a browser has asked for a host name that this server does not know, as in DNS rebinding.\n"
                        + "Use the server's address, or add the origin of the page to a member's --cors.\n";
    }

    /**
     * Returns whether a request may use a credential that a browser sends unasked, such as a client certificate. That
     * is so unless a foreign page may have caused it. Unlike {@link #refusal}, this makes no exception for the other
     * origins, for links, or for a browser that does not tell.
     */
    public boolean allowsAmbientCredentials(Request request) {
        var origin = request.header("Origin");
        if (!isFromBrowser(request, origin)) return true;
        // With a wildcard in the server's certificate, TLS alone does not rule out DNS rebinding.
        if (!isKnownHost(request)) return false;
        return switch (request.header("Sec-Fetch-Site")) {
            case "same-origin" -> true;
            case "none" -> origin.isEmpty() && request.method().equals("GET"); // the address bar, or a bookmark
            case "" -> origin.equalsIgnoreCase(request.targetOrigin()); // as in the handshake of a WebSocket
            default -> false;
        };
    }

    private static boolean isFromBrowser(Request request, String origin) {
        if (request.has("Sec-Fetch-Site")) return true;
        // Node's fetch sends a language too, but also the mode, which a browser never sends without the site.
        if (request.has("Accept-Language") && !request.has("Sec-Fetch-Mode")) return true;
        if (BROWSER_AGENT.matcher(request.header("User-Agent")).lookingAt()) return true;
        if (origin.isEmpty() || !ORIGIN.matcher(origin).matches()) return false;
        // WebSocket libraries send the server as the origin. A page cannot hide its browser in a handshake.
        var named = authorityOf(origin);
        boolean namesServer = named.equals(request.target()) || named.equalsIgnoreCase(request.forwardedHost());
        return !(request.isWebSocket() && namesServer);
    }

    /** Returns false if the browser shows that the page has another origin than the URL of the request. */
    private static boolean isSameOrigin(Request request, String origin) {
        var site = request.header("Sec-Fetch-Site");
        // The browser's own comparison also holds behind a proxy that changes the scheme or the host.
        if (site.equals("same-origin")) return true;
        if (origin.isEmpty()) {
            boolean link = request.method().equals("GET")
                    && request.header("Sec-Fetch-Dest").equals("document");
            return site.isEmpty() || site.equals("none") || link;
        }
        if (!site.isEmpty()) return false;
        // Only a header of the page's own, or the proxy's word, helps behind a proxy that has replaced the host.
        return origin.equalsIgnoreCase(request.targetOrigin())
                || request.has("Actd-Same-Origin")
                || authorityOf(origin).equalsIgnoreCase(request.forwardedHost());
    }

    /** Returns whether the host in the request cannot be the name of a foreign page. */
    private boolean isOwnHost(Request request, String origin) {
        // The browser has verified a certificate for the name, here or at a proxy.
        if (request.tls() || (request.has("Sec-Fetch-Site") && !origin.startsWith("http:"))) return true;
        return isKnownHost(request) || isFromReverseProxy(request);
    }

    private boolean isKnownHost(Request request) {
        var host = hostOf(request.target());
        return hosts.contains(host) || FIXED_HOST.matcher(host).matches();
    }

    /**
     * Returns whether an HTTP proxy has accepted the name. A page can forge {@code X-Forwarded-For}, but not the
     * hop-by-hop header that browsers send and proxies replace. A port forward leaves that header as it is, and a
     * browser's own proxy leaves the port.
     */
    private static boolean isFromReverseProxy(Request request) {
        var target = request.target();
        var withPort = hostOf(target).equals(target) ? target + ":80" : target;
        return !request.header("Connection").contains("keep-alive")
                && !request.isWebSocket()
                && !withPort.endsWith(":" + request.localPort());
    }

    private static String authorityOf(String origin) {
        return origin.substring(origin.lastIndexOf('/') + 1).toLowerCase(Locale.ROOT);
    }

    private static String hostOf(String authority) {
        return PORT.matcher(authority).replaceFirst("");
    }
}
