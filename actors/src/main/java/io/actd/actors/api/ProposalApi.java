package io.actd.actors.api;

import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.statemachine.CommandPayload;

/** Proposes commands for the replicated log. Thread-safe. */
public interface ProposalApi {
    /** Returns a request id that no member has used before (spec FM-41). */
    long nextRequestId();

    /** Returns a command of the member itself, with a new request id and all permissions (spec A-27). */
    default CommandPayload internalCommand(InternalRaftRequest.Builder request) {
        request.setHeader(CommandPayload.internalHeader(nextRequestId()));
        return CommandPayload.of(request.build());
    }

    /** Returns an {@link #internalCommand} that raises, clears or reads an alarm. */
    default CommandPayload alarmCommand(AlarmRequest.AlarmAction action, long memberId, AlarmType type) {
        var alarm = AlarmRequest.newBuilder()
                .setAction(action)
                .setMemberID(memberId)
                .setAlarm(type);
        return internalCommand(InternalRaftRequest.newBuilder().setAlarm(alarm));
    }

    /**
     * Proposes a command, and completes the callback with its result when this member has applied it. Does not block.
     *
     * <p>The command has had no effect if it fails with {@code NOT_CAPABLE}, because the cluster does not allow its
     * {@link CommandPayload#feature feature} yet, or with {@code TOO_MANY_REQUESTS}, because too many commands are
     * pending here or on the leader. The same holds for {@code CANCELED} and {@code PROPOSAL_DROPPED}, and for
     * {@code DEADLINE_EXCEEDED}, which means that no leader was known.
     *
     * <p>The outcome is unknown after {@code STOPPED}, {@code TIMEOUT}, {@code TIMEOUT_LEADER_FAIL} and
     * {@code TIMEOUT_CONNECTION_LOST} (spec OP-61, P-8).
     */
    void propose(CommandPayload command, ResponseCallback callback);

    /**
     * Like {@link #propose}, but only this member may append the command, and only as leader of {@code term}. Otherwise
     * it fails with {@link io.actd.protocol.EtcdError#LEADER_CHANGED}. For commands that no later leader may execute.
     */
    void proposeInTerm(long term, CommandPayload command, ResponseCallback callback);
}
