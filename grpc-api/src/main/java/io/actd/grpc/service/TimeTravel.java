package io.actd.grpc.service;

import io.actd.actors.api.ReadApi;
import io.actd.grpc.auth.AccessControl;
import io.actd.grpc.call.UnaryCall;
import io.actd.persistence.state.AuthChecks;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ChangesResponse;
import io.actd.protocol.extension.RevisionAtRequest;
import io.actd.protocol.extension.RevisionAtResponse;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UndoResponse;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The methods RevisionAt, Changes and Undo of {@link ExtensionService}. */
public final class TimeTravel {
    private final ReadApi member;
    private final Proposer proposer;
    private final AccessControl access;

    /** Creates the methods for one member. */
    public TimeTravel(ReadApi member, Proposer proposer, AccessControl access) {
        this.member = member;
        this.proposer = proposer;
        this.access = access;
    }

    CompletionStage<RevisionAtResponse> revisionAt(RevisionAtRequest request) {
        var call = UnaryCall.current();
        read(call, request.getSerializable(), AuthChecks::requireAuthenticated, () -> member.state()
                .timeTravel()
                .revisionAt(request));
        return call.response();
    }

    CompletionStage<ChangesResponse> changes(ChangesRequest request) {
        var call = UnaryCall.current();
        var range = RangeRequest.newBuilder()
                .setKey(request.getKey())
                .setRangeEnd(request.getRangeEnd())
                .build();
        read(call, request.getSerializable(), checks -> checks.checkRead(range), () -> member.state()
                .timeTravel()
                .changes(request));
        return call.response();
    }

    CompletionStage<UndoResponse> undo(UndoRequest request) {
        var call = UnaryCall.current();
        if (request.getDryRun())
            read(call, false, checks -> checks.check(request), () -> member.state()
                    .timeTravel()
                    .previewUndo(request));
        else run(call, false, () -> propose(request, call));
        return call.response();
    }

    /** The cost of an undo is not in its request, so it is taken from a state that has all revisions which the client knows. */
    private void propose(UndoRequest request, UnaryCall call) {
        if (access.rejectIfDenied(call, checks -> checks.check(request))) return;
        if (request.getUnchangedSince() > member.state().store().revision()) {
            call.reject(EtcdError.FUTURE_REVISION);
            return;
        }
        var cost = member.state().timeTravel().costOf(request);
        // Spares all members the work. A retry conflicts with its own first attempt, so only the applier can judge it.
        var failure = cost.failure();
        if (failure != null && call.caller().requestId() == null) {
            call.complete(failure);
            return;
        }
        proposer.propose(
                proposer.command(call.caller()).setUndo(request).build(), cost.heap(), cost.spaceBytes(), call);
    }

    private void read(UnaryCall call, boolean serializable, AccessControl.Check check, Supplier<Outcome> read) {
        run(call, serializable, () -> call.complete(access.read(call.caller(), check, read)));
    }

    /** Runs the action on the pool for long reads, because it may visit every key of a range. */
    private void run(UnaryCall call, boolean serializable, Runnable action) {
        Runnable start = () -> member.listExecutor().execute(() -> {
            try {
                if (member.state().members().allows(Feature.EXTENSIONS)) action.run();
                else call.reject(EtcdError.NOT_CAPABLE);
            } catch (RuntimeException e) {
                call.fail(e);
            }
        });
        if (serializable) access.afterTokenApplied(call.caller(), start, call::reject);
        else member.linearizableRead(new LinearizableRead(member, call, start));
    }
}
