package io.actd.actors.api;

import io.actd.persistence.state.Command;

/** Puts commands into the replicated log. Thread-safe. */
public interface ProposalApi {
    /** A request id never used before by any member (spec FM-41). */
    long nextRequestId();

    /**
     * Puts a command into the log and answers when it is applied here. Refused at once if too many commands are under
     * way (spec OP-90). Refused with a timeout text after T (spec OP-61), although it may still be applied later (P-8).
     */
    void propose(Command command, ResponseCallback callback);

    /**
     * As {@link #propose}, but only this member may put the command into the log, and only as leader of that term.
     * Otherwise it is refused as {@link io.actd.protocol.EtcdError#LEADER_CHANGED}. For commands that no later leader may
     * carry out.
     */
    void proposeInTerm(long term, Command command, ResponseCallback callback);
}
