package io.actd.api.service;

import static io.actd.api.call.Permission.ANYBODY;

import io.actd.api.call.GrpcStatus;
import io.actd.api.call.MethodTable;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthListRequest;
import io.actd.protocol.health.HealthListResponse;

/** {@code grpc.health.v1.Health}: the whole server reports SERVING as soon as it answers at all (spec MD-5). */
public final class HealthService {
    private static final HealthCheckResponse SERVING = HealthCheckResponse.newBuilder()
            .setStatus(HealthCheckResponse.ServingStatus.SERVING)
            .build();

    public void into(MethodTable table) {
        table.unary("grpc.health.v1.Health", "Check", HealthCheckRequest.parser(), ANYBODY, (request, call) -> {
            if (request.getService().isEmpty()) call.ok(SERVING);
            else call.fail(new GrpcStatus(GrpcStatus.NOT_FOUND, "unknown service"));
        });
        var all = HealthListResponse.newBuilder().putStatuses("", SERVING).build();
        table.unary(
                "grpc.health.v1.Health", "List", HealthListRequest.parser(), ANYBODY, (request, call) -> call.ok(all));
    }
}
