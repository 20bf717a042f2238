package io.actd.extensions.registry.health;

import com.google.common.net.HostAndPort;
import io.actd.extensions.registry.health.Probe.Result;
import io.actd.protocol.ServerNames;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import io.actd.protocol.health.HealthGrpc;
import io.actd.protocol.x509.CaTrustManager;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.DelegatingSslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;

/**
 * Probes of the standard gRPC health service, each on a new channel that closes with its result. Confined to the event
 * loop.
 */
final class GrpcProbes {
    private static final int MAX_RESPONSE_BYTES = 4 << 10;

    /** Shared, because each holds a copy of the trust store. */
    private final Map<Probe.Tls, SslContext> contexts = new EnumMap<>(Probe.Tls.class);

    /**
     * Starts a gRPC health check, which passes if the service is SERVING. A channel to a socket address uses neither a
     * resolver nor a proxy.
     */
    void check(Probe probe, InetSocketAddress address, CompletableFuture<Result> result) throws SSLException {
        var builder = NettyChannelBuilder.forAddress(address)
                .overrideAuthority(
                        HostAndPort.fromParts(probe.serverName(), probe.target().getPort())
                                .toString())
                .userAgent("actd-health-check")
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .disableRetry()
                .directExecutor();
        if (probe.tls() == Probe.Tls.OFF) builder.usePlaintext();
        else builder.sslContext(withServerName(probe));
        var channel = builder.build();
        result.whenComplete((any, cancelled) -> channel.shutdownNow());
        var request = HealthCheckRequest.newBuilder().setService(probe.resource());
        HealthGrpc.newStub(channel).check(request.build(), new StreamObserver<>() {
            @Override
            public void onNext(HealthCheckResponse response) {
                var status = response.getStatus();
                result.complete(Result.of(status == ServingStatus.SERVING, "gRPC health status " + status));
            }

            @Override
            public void onError(Throwable failure) {
                var status = Status.fromThrowable(failure);
                result.complete(
                        status.getCause() == null
                                ? Result.of(false, "gRPC error " + status.getCode())
                                : SocketProbes.failure(status.getCause()));
            }

            @Override
            public void onCompleted() {
                result.complete(Result.of(false, "gRPC call ended without a response"));
            }
        });
    }

    private SslContext withServerName(Probe probe) throws SSLException {
        return new DelegatingSslContext(context(probe.tls())) {
            @Override
            protected void initEngine(SSLEngine engine) {
                ServerNames.indicate(engine);
            }
        };
    }

    private SslContext context(Probe.Tls tls) throws SSLException {
        if (!contexts.containsKey(tls)) {
            // BoringSSL, gRPC's default, supports fewer types of keys.
            var builder = GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
            if (tls == Probe.Tls.VERIFIED) {
                builder.trustManager(new CaTrustManager(List.of()))
                        .sessionTimeout(CaTrustManager.CLIENT_SESSION_SECONDS);
            } else {
                builder.trustManager(InsecureTrustManagerFactory.INSTANCE);
            }
            contexts.put(tls, builder.build());
        }
        return contexts.get(tls);
    }
}
