package io.actd.grpc.transport;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import java.net.SocketAddress;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An address to listen on, and how clients may connect to it.
 *
 * @param address an {@link java.net.InetSocketAddress} or a {@link java.net.UnixDomainSocketAddress}
 * @param plaintext whether connections without TLS are served
 * @param tls the context for a new TLS connection, which should offer {@link StatusGate#alpn}; null if TLS is not
 *     served
 * @param gate restricts the port while the member has no quorum or is degraded
 */
public record ListenEndpoint(
        SocketAddress address, boolean plaintext, @Nullable Supplier<SslContext> tls, StatusGate gate) {
    /** HTTP/2 is preferred. A client that offers neither protocol is served too. */
    public static final ApplicationProtocolConfig ALPN =
            alpn(ApplicationProtocolNames.HTTP_2, ApplicationProtocolNames.HTTP_1_1);

    /**
     * Checks that the endpoint serves some kind of connection.
     *
     * @throws IllegalArgumentException if neither plaintext nor TLS is served
     */
    public ListenEndpoint {
        if (!plaintext && tls == null) throw new IllegalArgumentException(address + " would serve nothing");
    }

    static ApplicationProtocolConfig alpn(String... protocols) {
        return new ApplicationProtocolConfig(
                ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                protocols);
    }
}
