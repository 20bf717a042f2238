package io.actd.grpc.service;

import static io.actd.grpc.call.Permission.ANYBODY;

import io.actd.grpc.call.GrpcStatus;
import io.actd.grpc.call.Requires;
import io.actd.grpc.call.RpcException;
import io.actd.protocol.health.Health;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import io.actd.protocol.health.HealthListRequest;
import io.actd.protocol.health.HealthListResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Source;

/** {@code grpc.health.v1.Health}: the whole server is SERVING while its client ports accept connections (spec MD-5). */
public final class HealthService implements Health {
    private final BooleanSupplier serving;
    private final SharedKillSwitch shutdown = KillSwitches.shared("health");

    /** @param serving whether all client ports accept connections */
    public HealthService(BooleanSupplier serving) {
        this.serving = serving;
    }

    @Override
    @Requires(ANYBODY)
    public CompletionStage<HealthCheckResponse> check(HealthCheckRequest request) {
        if (!request.getService().isEmpty())
            throw new RpcException(new GrpcStatus(GrpcStatus.NOT_FOUND, "unknown service"));
        return CompletableFuture.completedFuture(status());
    }

    @Override
    @Requires(ANYBODY)
    public CompletionStage<HealthListResponse> list(HealthListRequest request) {
        return CompletableFuture.completedFuture(
                HealthListResponse.newBuilder().putStatuses("", status()).build());
    }

    /** Stays open, because the client waits for changes. */
    @Override
    @Requires(ANYBODY)
    public Source<HealthCheckResponse, NotUsed> watch(HealthCheckRequest request) {
        var statuses = request.getService().isEmpty()
                ? Source.single(ServingStatus.SERVING)
                        .concat(Source.<ServingStatus>never().via(shutdown.flow()))
                        .concat(Source.single(ServingStatus.NOT_SERVING))
                : Source.single(ServingStatus.SERVICE_UNKNOWN);
        return statuses.map(status ->
                        HealthCheckResponse.newBuilder().setStatus(status).build())
                .concat(Source.never());
    }

    /** Sends NOT_SERVING to all watchers. */
    public void announceShutdown() {
        shutdown.shutdown();
    }

    private HealthCheckResponse status() {
        return HealthCheckResponse.newBuilder()
                .setStatus(serving.getAsBoolean() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING)
                .build();
    }
}
