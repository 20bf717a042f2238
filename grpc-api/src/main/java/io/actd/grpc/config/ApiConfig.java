package io.actd.grpc.config;

import com.google.common.collect.Sets;
import io.actd.grpc.auth.CertificateUser;
import io.actd.protocol.OriginPolicy;
import io.actd.requests.RequestSettings;
import java.time.Duration;
import java.util.Set;

/**
 * Settings of the API layer. There are no defaults here.
 *
 * @param jsonGateway whether the API is also served as JSON (spec wire.md §8)
 */
public record ApiConfig(
        RequestSettings requests,
        ConnectionLimits connections,
        HttpAccess httpAccess,
        CertificateLogin certificateLogin,
        boolean jsonGateway,
        ApiExtensions extensions) {
    /** The maximum number of concurrent calls on one connection. */
    public static final int MAX_STREAMS = 16_384;

    /**
     * Limits on client connections.
     *
     * @param maxConcurrentStreams per connection
     * @param maxPerAddress connections from one address; 0 for no limit
     */
    public record ConnectionLimits(int maxConcurrentStreams, int maxPerAddress, KeepAlive keepAlive) {
        /** A stream limit that is not positive, or above {@link ApiConfig#MAX_STREAMS}, becomes that maximum. */
        public ConnectionLimits {
            maxConcurrentStreams =
                    maxConcurrentStreams <= 0 ? MAX_STREAMS : Math.min(maxConcurrentStreams, MAX_STREAMS);
        }
    }

    /**
     * The HTTP/2 pings that the server sends while calls are open.
     *
     * @param interval zero for no pings
     * @param timeout the connection is closed if a ping is not acknowledged within this time; zero to use the interval
     */
    public record KeepAlive(Duration interval, Duration timeout) {}

    /**
     * How a client's certificate identifies its user.
     *
     * @param overHttp whether it also does so on the JSON gateway and for the handlers of extensions
     */
    public record CertificateLogin(CertificateUser user, boolean overHttp) {
        /** By the common name, and only in gRPC. */
        public static final CertificateLogin AS_IN_ETCD = new CertificateLogin(CertificateUser.CN, false);
    }

    /**
     * Access to the HTTP endpoints.
     *
     * @param corsOrigins the other origins whose pages may send requests; {@code *} for all (spec OP-77)
     * @param hostWhitelist the host names that are served without TLS; empty or {@code *} for all (spec OP-78)
     * @param ownHosts the hosts in the member's URLs
     */
    public record HttpAccess(Set<String> corsOrigins, Set<String> hostWhitelist, Set<String> ownHosts) {
        public HttpAccess {
            corsOrigins = Set.copyOf(corsOrigins);
            hostWhitelist = Set.copyOf(hostWhitelist);
            ownHosts = Set.copyOf(ownHosts);
        }

        /** Returns which web pages may send requests. */
        public OriginPolicy originPolicy() {
            return new OriginPolicy(corsOrigins, Sets.union(hostWhitelist, ownHosts));
        }
    }
}
