package io.actd.extensions.registry.health;

import com.google.common.net.HostAndPort;
import io.actd.extensions.registry.health.Probe.Result;
import io.actd.grpc.client.TlsOptions;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import io.actd.protocol.health.HealthGrpc;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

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
    void check(Probe probe, InetSocketAddress address, CompletableFuture<Result> result) throws IOException {
        var builder = NettyChannelBuilder.forAddress(address)
                .overrideAuthority(
                        HostAndPort.fromParts(probe.serverName(), probe.target().getPort())
                                .toString())
                .userAgent("actd-health-check")
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .disableRetry()
                .directExecutor();
        if (probe.tls() == Probe.Tls.OFF) builder.usePlaintext();
        else builder.sslContext(context(probe.tls()));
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

    private SslContext context(Probe.Tls tls) throws IOException {
        var context = contexts.get(tls);
        if (context == null) {
            context = new TlsOptions(null, null, null, tls != Probe.Tls.VERIFIED).context();
            contexts.put(tls, context);
        }
        return context;
    }
}
