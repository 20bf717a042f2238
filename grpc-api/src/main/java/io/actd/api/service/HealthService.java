package io.actd.api.service;

import static io.actd.api.call.Permission.ANYBODY;

import io.actd.api.call.GrpcStatus;
import io.actd.api.call.MethodTable;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import io.actd.protocol.health.HealthListRequest;
import io.actd.protocol.health.HealthListResponse;
import java.util.function.BooleanSupplier;

/** {@code grpc.health.v1.Health}: the whole server is SERVING while its client ports accept connections (spec MD-5). */
public final class HealthService {
    private final BooleanSupplier serving;

    /** @param serving whether all client ports accept connections */
    public HealthService(BooleanSupplier serving) {
        this.serving = serving;
    }

    public void into(MethodTable table) {
        table.unary("grpc.health.v1.Health", "Check", HealthCheckRequest.parser(), ANYBODY, (request, call) -> {
            if (request.getService().isEmpty()) call.ok(status());
            else call.fail(new GrpcStatus(GrpcStatus.NOT_FOUND, "unknown service"));
        });
        table.unary("grpc.health.v1.Health", "List", HealthListRequest.parser(), ANYBODY, (request, call) -> {
            call.ok(HealthListResponse.newBuilder().putStatuses("", status()).build());
        });
    }

    private HealthCheckResponse status() {
        return HealthCheckResponse.newBuilder()
                .setStatus(serving.getAsBoolean() ? ServingStatus.SERVING : ServingStatus.NOT_SERVING)
                .build();
    }
}
