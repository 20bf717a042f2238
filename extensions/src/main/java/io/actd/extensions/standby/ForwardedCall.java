package io.actd.extensions.standby;

import com.google.protobuf.Message;
import io.actd.extensions.standby.source.Sender;
import io.actd.extensions.standby.source.SourceException;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.requests.CallContext;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import io.actd.statemachine.operation.Operation;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * One operation of a client on its way to the source and back. The source judges it as a call of that client's user.
 *
 * <p>The request is sent again only if it has certainly had no effect: it has not left this process, or the source has
 * refused it for the lack of a leader, for the standby's expired token, or because of this standby's fence. During a
 * takeover it waits, and afterwards this member executes it.
 */
final class ForwardedCall<Q extends Message, R extends Message> {
    /** For how long a call waits until it can be sent, for the response, and for its result to be copied, each. */
    private static final Duration TIMEOUT = Takeover.MAX_PAUSE;

    private static final Duration RETRY_DELAY = Duration.ofMillis(100);

    /** With a greater lag, a call is sent only after the standby has caught up, because its response must wait too. */
    private static final Duration MAX_LAG = Duration.ofSeconds(3);

    /** As for any response, memory is reserved only beyond this size. */
    private static final long UNCOUNTED_BYTES = 32 << 10;

    private final LocalMember member;
    private final CallContext call;
    private final Forwardable<Q, R> operation;
    private final long startNanos;
    private final MemoryBudgets.Reservation responseMemory;
    private volatile boolean lacksMemory;

    ForwardedCall(LocalMember member, CallContext call, Forwardable<Q, R> operation) {
        this.member = member;
        this.call = call;
        this.operation = operation;
        this.startNanos = member.nanoTime();
        this.responseMemory = call.memory(MemoryBudgets.Budget.REPLIES).reserve();
    }

    /** Returns the response, or nothing if this cluster has taken over and must execute the operation itself. */
    CompletionStage<Optional<Message>> run() {
        return Stages.start(this::attempt).whenComplete((response, failure) -> responseMemory.close());
    }

    private CompletionStage<Optional<Message>> attempt() {
        var state = member.state();
        if (StandbyTable.acceptsWrites(state.getPhase())) return Stages.of(Optional.empty());
        if (!StandbyTable.follows(state.getPhase())) throw ReadOnlyStep.refusal(state);
        if (state.getUsersOutdated()) throw StandbyAdmission.usersOutdated();
        EtcdError.CANCELED.throwIf(call.isUnwanted());
        if (state.getPhase() != Phase.FOLLOWING && operation.isCommand()) {
            return member.conditions
                    .await(timeLeft(), () -> member.state().getEpoch() != state.getEpoch())
                    .thenCompose(hasEnded -> {
                        if (!hasEnded) throw unsent("a takeover is in progress");
                        return attempt();
                    });
        }
        var to = member.source.preferredMember();
        return Stages.start(() -> prepare(to))
                .handle((sender, failure) -> failure == null ? send(to, sender, state) : onUnprepared(to, failure))
                .thenCompose(Function.identity());
    }

    /** A lease must not expire because the standby is busy, so its renewal waits for nothing. */
    private CompletionStage<Sender> prepare(SourceMember to) {
        boolean needsCurrentKeys = operation.needsCurrentRevision()
                || (operation.isCommand() && member.sourceRevision.lag().compareTo(MAX_LAG) > 0);
        CompletionStage<?> keys = needsCurrentKeys ? member.sourceRevision.awaitCurrent() : Stages.done();
        return keys.thenCompose(current -> member.forwardedUsers.senderOf(call, to, !operation.isRenewal()));
    }

    private CompletionStage<Optional<Message>> onUnprepared(SourceMember to, Throwable failure) {
        if (Stages.cause(failure) instanceof SourceException) member.source.avoid(to);
        return switch (Stages.cause(failure)) {
            case RequestException denied when denied.error() != EtcdError.STANDBY_BEHIND -> throw denied;
            case RequestException behind -> retry(behind);
            default -> retry(unsent(StandbyException.reason(failure)));
        };
    }

    private CompletionStage<Optional<Message>> send(SourceMember to, Sender sender, StandbyState state) {
        if (member.state().getEpoch() != state.getEpoch() || call.isUnwanted()) return attempt();
        long knownRevision = member.copiedRevision();
        // The response is needed even after the caller's deadline, so that a Lock call that was given up can delete its
        // key.
        return to.send(operation.method(), operation.request(), sender, TIMEOUT, this::mayReceive)
                .handle((response, failure) ->
                        failure == null ? onResponse(response, state, knownRevision) : onFailure(to, failure))
                .thenCompose(Function.identity());
    }

    /** gRPC holds the bytes of a response and the parsed message at the same time. */
    private boolean mayReceive(long bytes) {
        if (bytes > UNCOUNTED_BYTES && !responseMemory.tryGrowTo(2 * bytes)) lacksMemory = true;
        return !lacksMemory;
    }

    private CompletionStage<Optional<Message>> onFailure(SourceMember to, Throwable cause) {
        boolean isWrite = call.policy().idempotence() != Operation.Idempotence.READ_ONLY;
        if (lacksMemory) throw new RequestException(isWrite ? EtcdError.RESPONSE_DROPPED : EtcdError.TOO_MANY_REQUESTS);
        if (!(Stages.cause(cause) instanceof SourceException failure)) throw RpcException.of(cause);
        if (failure.isTransient() || failure.progress() == SourceException.Progress.NOT_SENT) member.source.avoid(to);
        if (failure.progress() == SourceException.Progress.SENT) throw new RequestException(EtcdError.TIMEOUT);
        return onError(failure);
    }

    private CompletionStage<Optional<Message>> onError(SourceException failure) {
        var error = errorOf(failure);
        if (failure.is(EtcdError.NO_LEADER)) return retry(error);
        if (failure.progress() == SourceException.Progress.NOT_SENT || EtcdError.isRefusal(failure.text())) {
            return retry(unsent(StandbyException.reason(failure)));
        }
        // Either the standby's own token has expired, or the source has just enabled authentication. The next attempt
        // logs in again, or finds the caller's certificate among the copied users.
        if (failure.needsLogin() && !ForwardedUsers.hasToken(call)) return retry(error);
        if (!failure.is(EtcdError.CORRUPT)) throw error;
        // This member may not know yet that its cluster has raised the fence.
        return member.catchUp().thenCompose(current -> {
            if (member.state().getFenceId() == 0) throw error;
            return member.state().getPhase() == Phase.FOLLOWING ? retry(error) : attempt();
        });
    }

    /** Returns the source's error for the client, with the same code and text. */
    static RpcException errorOf(SourceException failure) {
        return new RpcException(new GrpcStatus(failure.code().value(), failure.text()));
    }

    private CompletionStage<Optional<Message>> retry(RuntimeException ifTooLate) {
        if (timeLeft().compareTo(RETRY_DELAY) < 0 && !member.acceptsWrites()) throw ifTooLate;
        return member.delay(RETRY_DELAY).thenCompose(delayed -> attempt());
    }

    private Duration timeLeft() {
        return TIMEOUT.minus(member.since(startNanos));
    }

    private static RequestException unsent(String reason) {
        return new RequestException(EtcdError.STANDBY_CANNOT_FORWARD, reason);
    }

    /** Responds once this member has the result. If it never gets that, the client must not rely on it. */
    private CompletionStage<Optional<Message>> onResponse(R response, StandbyState state, long knownRevision) {
        var field = response.getDescriptorForType().findFieldByName("header");
        var header = (ResponseHeader) response.getField(field);
        long revision = header.getRevision();
        boolean hasWritten = operation.createsRevision(response);
        // The source may have been replaced or restored a moment ago.
        EtcdError.TIMEOUT.throwIf(
                header.getClusterId() != state.getSourceClusterId() || (hasWritten && revision <= knownRevision));
        if (!operation.isCommand()) {
            return Stages.of(Optional.of(
                    response.toBuilder().setField(field, call.state().header()).build()));
        }
        return member.conditions
                .await(TIMEOUT, () -> member.revision() >= revision || member.acceptsWrites())
                .thenCompose(isReached -> {
                    EtcdError.TIMEOUT.throwIf(member.copiedRevision() < revision);
                    return operation.afterResponse(member, response, state);
                })
                .thenApply(done -> Optional.of(response.toBuilder()
                        .setField(field, member.api.header(revision))
                        .build()));
    }
}
