package io.actd.actors.raft;

import io.actd.actors.api.RaftStatus;
import io.actd.raft.Raft;
import java.util.Locale;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes the Raft core's role, leader, term and commit index whenever they change, and logs role changes. */
final class StatusPublisher {
    private static final Logger log = LoggerFactory.getLogger(StatusPublisher.class);

    private final String memberId;
    private final Consumer<RaftStatus> listener;
    private RaftStatus status = RaftStatus.STARTING;

    StatusPublisher(long memberId, Consumer<RaftStatus> listener) {
        this.memberId = Long.toHexString(memberId);
        this.listener = listener;
    }

    RaftStatus status() {
        return status;
    }

    /** Publishes the status of {@code raft} if it has changed. Returns true if a new leader has become known. */
    boolean publish(Raft raft) {
        boolean newTerm = raft.currentTerm() != status.term();
        boolean newRole = newTerm || raft.role() != status.role();
        boolean newLeader = newTerm || raft.leader() != status.leader();
        if (!newRole && !newLeader && raft.commitIndex() == status.commitIndex()) return false;
        status = new RaftStatus(raft.role(), raft.leader(), raft.currentTerm(), raft.commitIndex());
        if (newRole) logRole();
        listener.accept(status);
        return newLeader && status.hasLeader();
    }

    /** Logs the same line as etcd: "8e9e05c52164694d became pre-candidate at term 2". */
    private void logRole() {
        String role = status.role().name().toLowerCase(Locale.ROOT).replace('_', '-');
        log.atInfo()
                .addKeyValue("local-member-id", memberId)
                .log("{} became {} at term {}", memberId, role, status.term());
    }
}
