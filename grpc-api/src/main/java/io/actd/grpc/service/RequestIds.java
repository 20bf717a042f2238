package io.actd.grpc.service;

import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ReadTask;
import io.actd.actors.api.ResponseCallback;
import io.actd.grpc.call.Caller;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.state.DeferredResponse;
import io.actd.persistence.state.RequestFingerprint;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestId;
import io.actd.protocol.api.InternalRaftRequest;

/**
 * The proposer's part of exactly-once writes. Only calls that are a single command use their {@link RequestId}; the
 * others, such as Lock and Campaign, ignore it.
 */
final class RequestIds {
    private final ReadApi member;

    RequestIds(ReadApi member) {
        this.member = member;
    }

    /** Returns the command with the request ID, and with the fingerprint of the request as the caller sent it. */
    InternalRaftRequest attach(RequestId id, InternalRaftRequest command, InternalRaftRequest asSent, Caller caller) {
        // This member chose the lease ID, and may have raised the TTL to its minimum.
        var request = asSent.hasPutOptions()
                ? asSent.toBuilder().setPutOptions(caller.putMetadata().parse()).build()
                : asSent;
        return command.toBuilder()
                .setClientRequestId(RequestFingerprint.of(id, request).toBytes())
                .setUnixMillis(member.state().proposalMillis())
                .build();
    }

    static boolean applyTo(InternalRaftRequest command) {
        return command.hasPut()
                || command.hasDeleteRange()
                || command.hasTxn()
                || command.hasLeaseGrant()
                || command.hasLeaseRevoke()
                || command.hasUndo();
    }

    /**
     * Returns a callback that delegates to {@code callback}, except that it runs {@code propose} if the command was
     * rejected for lack of space but is a retry, which needs none. New commands still stay out of the log.
     */
    ResponseCallback admittingRetry(InternalRaftRequest command, ResponseCallback callback, Runnable propose) {
        return new ResponseCallback() {
            @Override
            public void complete(Outcome outcome) {
                if (outcome instanceof Outcome.Failure failure && failure.error() == EtcdError.NO_SPACE)
                    member.linearizableRead(new RetryCheck(command, callback, propose));
                else callback.complete(outcome);
            }

            @Override
            public Runnable prepare(DeferredResponse response) {
                return callback.prepare(response);
            }
        };
    }

    /** Linearizable, because this member may not have applied the first attempt yet. */
    private final class RetryCheck implements ReadTask {
        private final InternalRaftRequest command;
        private final ResponseCallback callback;
        private final Runnable propose;

        RetryCheck(InternalRaftRequest command, ResponseCallback callback, Runnable propose) {
            this.command = command;
            this.callback = callback;
            this.propose = propose;
        }

        @Override
        public void run() {
            try {
                if (member.state().requests().hasResult(command)) propose.run();
                else reject(EtcdError.NO_SPACE);
            } catch (BackendClosedException e) {
                reject(EtcdError.STOPPED);
            }
        }

        @Override
        public void reject(EtcdError error) {
            callback.complete(Outcome.failure(error));
        }
    }
}
