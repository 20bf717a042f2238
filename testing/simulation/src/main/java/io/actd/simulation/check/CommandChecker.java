package io.actd.simulation.check;

import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.api.PutRequest;
import io.actd.raft.Entry;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import io.actd.simulation.cluster.Host;
import io.actd.statemachine.CommandPayload;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Checks two rules on the commands in peer messages.
 *
 * <ul>
 *   <li>Once a member knows that the caller of a Put has gone, it does not forward that Put, and no later leader
 *       appends it. As in etcd, a message that only waits until a new term is durable counts as sent.
 *   <li>A leader lets no follower commit a change of permissions or alarms before it has done so itself (ADR 27).
 * </ul>
 */
public final class CommandChecker {
    private final List<Host> hosts;
    private final Consumer<String> onViolation;

    /** For each abandoned Put, the term of its member at that time. */
    private final Map<PutRequest, Long> abandoned = new HashMap<>();

    /** The abandoned Puts whose member had not responded to a heartbeat of that term yet. */
    private final Set<PutRequest> mayAwaitSync = new HashSet<>();

    /** By member. It sends no response before that term is durable. */
    private final Map<Long, Long> termOfLastResponse = new HashMap<>();

    /** For each term, the indices of the changes of permissions and alarms that its leader has sent. */
    private final Map<Long, NavigableSet<Long>> changes = new HashMap<>();

    /** Creates a checker for these hosts. */
    public CommandChecker(List<Host> hosts, Consumer<String> onViolation) {
        this.hosts = hosts;
        this.onViolation = onViolation;
    }

    /** Records that a member has learned of the end of the only call with this Put. */
    public void onAbandoned(PutRequest put, Host server) {
        var member = server.api();
        if (member == null) return;
        long term = member.status().term();
        abandoned.put(put, term);
        if (termOfLastResponse.getOrDefault(member.memberId(), 0L) < term) mayAwaitSync.add(put);
    }

    /** Checks a peer message; call for every message when it is sent. */
    public void onSent(PeerMessage message) {
        switch (message) {
            case PeerMessage.Raft(Message.AppendEntries append) -> checkAppend(append);
            case PeerMessage.Raft(Message.ForwardedProposal proposal) -> checkForwarded(proposal);
            case PeerMessage.RepeatedProposal repeated -> checkForwarded(repeated.proposal());
            case PeerMessage.Raft(Message.HeartbeatResponse response) ->
                termOfLastResponse.put(response.from(), response.term());
            default -> {}
        }
    }

    private void checkForwarded(Message.ForwardedProposal proposal) {
        if (proposal.type() != Entry.Type.NORMAL) return;
        for (Payload payload : proposal.payloads()) {
            var put = CommandPayload.decode(payload).getPut();
            Long term = abandoned.get(put);
            if (term == null || (mayAwaitSync.remove(put) && term == proposal.term())) continue;
            onViolation.accept("ABANDONED_STAYS_LOST a member forwards " + put);
        }
    }

    private void checkAppend(Message.AppendEntries append) {
        var indices = changes.computeIfAbsent(append.term(), term -> new TreeSet<>());
        for (var entry : append.entries()) {
            if (entry.type() != Entry.Type.NORMAL) continue;
            var command = CommandPayload.decode(entry.payload());
            if (command.hasAlarm() || command.hasAuthRoleRevokePermission() || command.hasAuthEnable()) {
                indices.add(entry.index());
            }
            if (entry.term() > abandoned.getOrDefault(command.getPut(), Long.MAX_VALUE)) {
                onViolation.accept("ABANDONED_STAYS_LOST entry " + entry.id() + " is " + command.getPut());
            }
        }
        Long announced = indices.floor(append.announcedIndex());
        if (announced == null || announced <= append.leaderCommit()) return;
        for (var host : hosts) {
            var leader = host.openedApi();
            if (leader != null
                    && leader.memberId() == append.from()
                    && leader.status().commitIndex() < announced) {
                onViolation.accept(
                        "LEADER_KNOWS_FIRST " + host.name() + " announces the uncommitted entry " + announced);
            }
        }
    }
}
