package io.actd.grpc.rpc;

import com.google.protobuf.Message;
import io.actd.protocol.Feature;
import io.actd.protocol.health.Health;
import io.actd.protocol.health.HealthCheckRequest;
import io.actd.protocol.health.HealthCheckResponse;
import io.actd.protocol.health.HealthCheckResponse.ServingStatus;
import io.actd.protocol.health.HealthGrpc;
import io.actd.protocol.health.HealthListRequest;
import io.actd.protocol.health.HealthListResponse;
import io.actd.requests.Call;
import io.actd.requests.Caller;
import io.actd.requests.GrpcStatus;
import io.actd.requests.Procedure;
import io.actd.requests.RequestProcessor;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.requests.StreamOperation;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.apache.pekko.NotUsed;
import org.apache.pekko.stream.SharedKillSwitch;
import org.apache.pekko.stream.javadsl.Source;

/**
 * {@code grpc.health.v1.Health}, for one caller: the whole server is SERVING while its client ports accept connections
 * (spec MD-5), and it has no fault for which clients should avoid it.
 *
 * @param shutdown tells the watchers that the member is about to stop
 */
record GrpcHealthService(RequestProcessor processor, Caller caller, BooleanSupplier serving, SharedKillSwitch shutdown)
        implements Health {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Override
    public CompletionStage<HealthCheckResponse> check(HealthCheckRequest request) {
        return processor.serve(method(HealthGrpc.getCheckMethod(), request), request, caller, body ->
                (HealthCheckResponse) body.message());
    }

    @Override
    public CompletionStage<HealthListResponse> list(HealthListRequest request) {
        return processor.serve(
                method(HealthGrpc.getListMethod(), request), request, caller, body -> HealthListResponse.newBuilder()
                        .putStatuses("", (HealthCheckResponse) body.message())
                        .build());
    }

    @Override
    public Source<HealthCheckResponse, NotUsed> watch(HealthCheckRequest request) {
        return processor
                .serve(method(HealthGrpc.getWatchMethod(), request), Source.single(request), caller)
                .map(body -> (HealthCheckResponse) body.message());
    }

    private <Q extends Message> RpcMethod<Q> method(MethodDescriptor<Q, ?> method, Q request) {
        return RpcMethod.of(method, empty -> new Report(request, this));
    }

    private ServingStatus status() {
        boolean ready = serving.getAsBoolean() && processor.fitness().whyNotReady() == null;
        return ready ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
    }

    private static HealthCheckResponse response(ServingStatus status) {
        return HealthCheckResponse.newBuilder().setStatus(status).build();
    }

    /** Fails on a manual learner so that clients avoid such a member. */
    private record Report(Message request, GrpcHealthService health)
            implements Procedure, StreamOperation, Operation.Simple {

        @Override
        public Policy policy() {
            return Policy.read(Priority.STATUS, Kind.CONTROL, Feature.ETCD, Consistency.SERIALIZABLE, ServedBy.VOTERS);
        }

        @Override
        public void authorize(Permissions caller, State state) {}

        @Override
        public boolean isEndless() {
            return true;
        }

        private boolean namesService() {
            return request instanceof HealthCheckRequest check
                    && !check.getService().isEmpty();
        }

        @Override
        public CompletionStage<HealthCheckResponse> execute(Call call) {
            if (namesService()) throw new RpcException(new GrpcStatus(GrpcStatus.NOT_FOUND, "unknown service"));
            return CompletableFuture.completedFuture(response(health.status()));
        }

        @Override
        public Source<ResponseBody, NotUsed> open(Call call) {
            var statuses = namesService()
                    ? Source.single(ServingStatus.SERVICE_UNKNOWN)
                    : Source.tick(Duration.ZERO, POLL_INTERVAL, health)
                            .map(GrpcHealthService::status)
                            .mapMaterializedValue(timer -> NotUsed.getInstance())
                            .via(health.shutdown.flow())
                            .concat(Source.single(ServingStatus.NOT_SERVING));
            var last = new AtomicReference<ServingStatus>();
            return statuses.filter(status -> last.getAndSet(status) != status)
                    .map(status -> ResponseBody.of(response(status)))
                    .concat(Source.never());
        }
    }
}
