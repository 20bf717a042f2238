package io.actd.extensions.standby;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.requests.Call;
import io.actd.requests.CallListener;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Operation.Idempotence;
import io.actd.statemachine.operation.Operation.Priority;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.Done;
import org.jspecify.annotations.Nullable;

/** Refuses the writes of clients, hides an incomplete copy, and makes linearizable reads wait for the source. */
record StandbyAdmission(Supplier<StandbyTasks> tasks) implements CallListener {
    /** The methods that work before the standby has the source's users, when anybody may call them. */
    private static final Set<String> ALWAYS = Set.of("Authenticate", "AuthStatus", "MemberList", "StandbyChange");

    /** The methods that concern only the standby's own members. */
    private static final Set<String> MAINTENANCE = Set.of(
            "MemberAdd",
            "MemberRemove",
            "MemberUpdate",
            "MemberPromote",
            "MemberDrain",
            "MembershipSet",
            "MoveLeader",
            "TransferLeadership",
            "Downgrade",
            "Defragment");

    private static final Duration TAKEOVER_POLL_INTERVAL = Duration.ofMillis(20);
    private static final int TAKEOVER_POLLS = 150;

    @Override
    public @Nullable CompletionStage<?> admit(RpcMethod<?> method, Call call) {
        var standby = tasks.get().member().visibleState();
        if (StandbyTable.acceptsWrites(standby.getPhase())) return null;
        var name = method.descriptor().getName();
        if (call.policy().priority() == Priority.STATUS || ALWAYS.contains(name)) return null;
        // A standby must not accept the fence of a second standby, because its own source would go on writing.
        boolean isMaintenance = MAINTENANCE.contains(name)
                || (call.operation().request() instanceof AlarmRequest alarm
                        && alarm.getAction() != AlarmRequest.AlarmAction.ACTIVATE);
        if (isMaintenance && standby.getSourceClusterId() != 0) return null;
        if (!isMaintenance && call.policy().idempotence() != Idempotence.READ_ONLY) {
            return awaitTakeover(call, TAKEOVER_POLLS);
        }
        if (standby.getPhase() == Phase.SEEDING || standby.getPhase() == Phase.CLEARING) {
            throw RpcException.of(new RequestException(EtcdError.STANDBY_BEHIND, "the first copy is not complete"));
        }
        return method.descriptor().isServerStreaming() ? null : awaitSource(call.policy());
    }

    /** Only the request of a stream tells whether it is linearizable. */
    @Override
    public @Nullable Observer onBegin(RpcMethod<?> method, Call call) {
        if (!method.descriptor().isServerStreaming()
                || call.policy().consistency() != Consistency.LINEARIZABLE
                || StandbyTable.acceptsWrites(
                        tasks.get().member().visibleState().getPhase())) {
            return null;
        }
        return new Observer() {
            @Override
            public @Nullable CompletionStage<?> onRequest(Message request) {
                return awaitSource(method.operationOf(request, call.caller()).policy());
            }

            @Override
            public boolean delaysRequests() {
                return true;
            }

            @Override
            public void onEnd(GrpcStatus status) {}
        };
    }

    private @Nullable CompletionStage<?> awaitSource(Operation.Policy policy) {
        return policy.consistency() == Consistency.LINEARIZABLE
                ? tasks.get().sourceRevision().awaitCurrent()
                : null;
    }

    /** Refuses a write. During a takeover it first waits, because the fence sends the source's clients here. */
    private CompletionStage<Done> awaitTakeover(Call call, int pollsLeft) {
        var standby = tasks.get().member().visibleState();
        if (StandbyTable.acceptsWrites(standby.getPhase())) return CompletableFuture.completedStage(Done.getInstance());
        if (standby.getPhase() != Phase.FENCING || pollsLeft == 0) {
            boolean isStranger = AuthState.of(call.state()).enabled() && call.userName() == null;
            throw isStranger
                    ? new RpcException(EtcdError.STANDBY_READ_ONLY)
                    : RpcException.of(ReadOnlyStep.refusal(standby));
        }
        return call.processor().delay(TAKEOVER_POLL_INTERVAL).thenCompose(done -> awaitTakeover(call, pollsLeft - 1));
    }
}
