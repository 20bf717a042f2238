package io.actd.registry.health;

import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import io.actd.protocol.health.HealthGrpc;
import io.actd.registry.health.Probe.Result;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.grpc.stub.StreamObserver;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLException;

/** Probes of the standard gRPC health service, each on a new channel that closes with its result. */
final class GrpcProbes {
    private static final int MAX_RESPONSE_BYTES = 4 << 10;

    private GrpcProbes() {}

    /** Passes if the service is SERVING. A channel to a socket address uses neither a resolver nor a proxy. */
    static void check(Probe probe, InetSocketAddress address, CompletableFuture<Result> result) throws SSLException {
        var builder = NettyChannelBuilder.forAddress(address)
                .overrideAuthority(probe.target().toString())
                .userAgent("actd-health-check")
                .maxInboundMessageSize(MAX_RESPONSE_BYTES)
                .disableRetry()
                .directExecutor();
        switch (probe.tls()) {
            case OFF -> builder.usePlaintext();
            case VERIFIED -> builder.useTransportSecurity();
            case UNVERIFIED ->
                builder.sslContext(GrpcSslContexts.forClient()
                        .trustManager(InsecureTrustManagerFactory.INSTANCE)
                        .build());
        }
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
}
