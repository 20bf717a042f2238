package io.actd.extensions.standby;

import com.google.protobuf.Message;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.PutMetadata;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.requests.CallContext;
import io.actd.requests.CallListener;
import io.actd.requests.GrpcStatus;
import io.actd.requests.ResponseBody;
import io.actd.requests.RpcException;
import io.actd.requests.RpcMethod;
import io.actd.requests.service.RpcMethods;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation.Consistency;
import io.actd.statemachine.operation.Operation.Idempotence;
import io.actd.statemachine.operation.Operation.Kind;
import io.actd.statemachine.operation.Operation.Priority;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a standby does with each call of a client. It hides a copy that is incomplete, unprotected or has
 * outdated users, makes linearizable reads wait for the source, and forwards or refuses writes.
 *
 * @param member starts the {@link Standby} if necessary, so it is not called while the cluster accepts writes
 */
record StandbyAdmission(StandbySettings settings, Supplier<LocalMember> member) implements CallListener {
    static RequestException usersOutdated() {
        return new RequestException(
                EtcdError.STANDBY_BEHIND,
                "it cannot copy the users and roles, for example because the source rejects its credentials");
    }

    private boolean isStandby(CallContext call) {
        var phase = StandbyTable.of(call.state()).state().getPhase();
        return phase == Phase.NONE ? settings.isEnabled() : !StandbyTable.acceptsWrites(phase);
    }

    /** Returns whether the call works before the standby has the source's users, when anybody may make it. */
    private static boolean isAlwaysServed(CallContext call) {
        return switch (call.clientKind()) {
            case LOGIN, DISCOVERY, TAKEOVER -> true;
            default -> call.policy().priority() == Priority.STATUS;
        };
    }

    /**
     * Raising an alarm is no maintenance. A standby must not accept a fence, because its source would go on writing.
     */
    private static boolean isMaintenance(CallContext call) {
        return call.clientKind() == Kind.MAINTENANCE;
    }

    private static boolean isWrite(CallContext call) {
        return call.policy().idempotence() != Idempotence.READ_ONLY;
    }

    @Override
    public @Nullable CompletionStage<?> admit(RpcMethod<?> method, CallContext call) {
        if (!isStandby(call) || isAlwaysServed(call)) return null;
        var state = member.get().visibleState();
        if (state.getUsersOutdated()) throw RpcException.of(usersOutdated());
        if (state.getPhase() != Phase.SEEDING && state.getPhase() != Phase.CLEARING) {
            requireProtection(member.get());
            if (settings.forwardsWrites() && state.getPhase() == Phase.FOLLOWING) {
                member.get().forwardedUsers.refreshToken(call);
            }
            return null;
        }
        boolean isMaintenance = isMaintenance(call);
        if (isMaintenance && state.getSourceClusterId() != 0) return null;
        if (!isMaintenance && isWrite(call) && !settings.forwardsWrites()) {
            throw new RpcException(EtcdError.STANDBY_READ_ONLY);
        }
        throw RpcException.of(new RequestException(EtcdError.STANDBY_BEHIND, "the first copy is not complete"));
    }

    private static void requireProtection(LocalMember standby) {
        if (!standby.ports.isExposed()) return;
        throw RpcException.of(new RequestException(EtcdError.STANDBY_FAILED, PortGuard.REFUSAL));
    }

    /** Ends an open stream at its first response after the users have become outdated, or have ceased to protect it. */
    @Override
    public @Nullable Observer onBegin(RpcMethod<?> method, CallContext call) {
        if (!method.descriptor().isServerStreaming() || !isStandby(call) || isAlwaysServed(call)) return null;
        return new Observer() {
            @Override
            public void onResponse(ResponseBody response) {
                if (!isStandby(call)) return;
                if (member.get().state().getUsersOutdated()) throw RpcException.of(usersOutdated());
                requireProtection(member.get());
            }

            @Override
            public void onEnd(GrpcStatus status) {}
        };
    }

    @Override
    public @Nullable CompletionStage<?> catchUp(RpcMethod<?> method, CallContext call) {
        return isStandby(call) && needsSource(call)
                ? member.get().sourceRevision.awaitCurrent()
                : null;
    }

    /** Linearizable reads must see the source's state, and a write must not be denied for an old permission. */
    private boolean needsSource(CallContext call) {
        // A standby of this standby takes the revision for its own reads from that response.
        if (call.operation().request() instanceof AuthStatusRequest) {
            return Fence.isStandbyName(call.caller().apiVersion());
        }
        if (isAlwaysServed(call) || isMaintenance(call)) return false;
        if (!isWrite(call)) return call.policy().consistency() == Consistency.LINEARIZABLE;
        return settings.forwardsWrites()
                && StandbyTable.follows(member.get().state().getPhase())
                && (Forwardable.of(call.operation()) != null || consistsOfCommands(call));
    }

    @Override
    public @Nullable CompletionStage<Optional<Message>> intercept(RpcMethod<?> method, CallContext call) {
        if (!isStandby(call)) {
            FencedSource.requireUnfenced(call);
            return null;
        }
        if (call.operation().request() instanceof AuthenticateRequest login && !call.isNested()) {
            return new ForwardedLogin(member.get(), call, login).run();
        }
        if (call.operation().request() instanceof StatusRequest status
                && call.policy().feature() == Feature.EXTENSIONS
                && settings.forwardsWrites()) {
            // The client asks whether request IDs work. The source would ignore them, so it must not count on them.
            return call.execute(RpcMethods.operationOf(MaintenanceGrpc.getStatusMethod(), status), StatusResponse.class)
                    .thenApply(Optional::of);
        }
        if (isAlwaysServed(call) || isMaintenance(call)) return null;
        requireProtection(member.get()); // the call may have waited for users that no longer protect the copy
        return route(call, member.get());
    }

    private @Nullable CompletionStage<Optional<Message>> route(CallContext call, LocalMember standby) {
        var forwardable = settings.forwardsWrites() ? Forwardable.of(call.operation()) : null;
        if (forwardable != null
                && (isWrite(call) || StandbyTable.follows(standby.state().getPhase()))) {
            requireForwardable(call);
            return new ForwardedCall<>(standby, call, forwardable).run();
        }
        return !isWrite(call) || (settings.forwardsWrites() && consistsOfCommands(call)) ? null : refuse(standby);
    }

    private static boolean consistsOfCommands(CallContext call) {
        return (call.operation().request() instanceof CompactionRequest
                        || call.policy().kind() == Kind.LOCK)
                && !(call.operation() instanceof Command);
    }

    private static void requireForwardable(CallContext call) {
        var request = call.operation().request();
        // The source may accept more, which this standby could not copy.
        EtcdError.REQUEST_TOO_LARGE.throwIf(
                request.getSerializedSize() > call.limits().maxRequestBytes());
        var caller = call.caller();
        EtcdError.STANDBY_READ_ONLY.throwIf(
                !call.isNested()
                        && call.policy().idempotence() == Idempotence.DEDUPLICATED
                        && (caller.requestId() != null || !caller.putMetadata().equals(PutMetadata.NONE)),
                "it cannot forward one with a request ID, a TTL or a sequential key");
    }

    /** Refuses a write. During a takeover it first waits, because the fence sends the source's clients here. */
    private static CompletionStage<Optional<Message>> refuse(LocalMember standby) {
        return standby.conditions
                .await(Takeover.MAX_PAUSE, () -> standby.state().getPhase() != Phase.FENCING)
                .thenApply(hasEnded -> {
                    var state = standby.visibleState();
                    if (StandbyTable.acceptsWrites(state.getPhase())) return Optional.empty();
                    EtcdError.STANDBY_READ_ONLY.throwIf(
                            standby.settings.forwardsWrites() && StandbyTable.follows(state.getPhase()),
                            "it does not forward this kind of request, so send it to " + state.getSource());
                    throw ReadOnlyStep.refusal(state);
                });
    }
}
