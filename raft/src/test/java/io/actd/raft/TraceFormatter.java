package io.actd.raft;

import java.util.List;
import java.util.stream.Collectors;

/** Writes messages and effects as one short line each. An entry is written {@code term/index}. */
final class TraceFormatter {
    private TraceFormatter() {}

    static String of(Message message) {
        return message.from() + "→" + message.to() + " t" + message.term() + " " + what(message);
    }

    private static String what(Message message) {
        return switch (message) {
            case Message.RequestVote m ->
                (m.preVote() ? "PreVote" : "RequestVote") + " last " + id(m.last())
                        + (m.leadershipTransfer() ? " transfer" : "");
            case Message.RequestVoteResponse m ->
                (m.preVote() ? "pre-vote " : "vote ") + (m.granted() ? "granted" : "denied");
            case Message.AppendEntries m ->
                (m.notice() ? "notice after " : "AppendEntries after ") + id(m.previous()) + entries(m.entries())
                        + " commit " + m.leaderCommit()
                        + (m.announcedIndex() > m.leaderCommit() ? " announced " + m.announcedIndex() : "");
            case Message.AppendEntriesResponse m ->
                m.rejected() ? "no entry at " + m.matchIndex() + ", hint " + id(m.hint()) : "holds " + m.matchIndex();
            case Message.Heartbeat m -> "Heartbeat commit " + m.commitIndex() + round(m.readRound());
            case Message.HeartbeatResponse m -> "HeartbeatResponse" + round(m.readRound());
            case Message.InstallSnapshot m ->
                "InstallSnapshot " + id(m.snapshot().id());
            case Message.TimeoutNow m -> "TimeoutNow";
            case Message.ForwardedProposal m ->
                "ForwardedProposal "
                        + m.payloads().stream().map(TestStateMachine::text).toList();
            case Message.ReadIndexRequest m -> "ReadIndexRequest";
            case Message.ReadIndexResponse m -> "ReadIndexResponse index " + m.readIndex();
        };
    }

    /** Empty for messages, which are traced when they arrive. */
    static String of(Effect effect) {
        return switch (effect) {
            case Effect.Persist e ->
                "persists" + entries(e.entries()) + hardState(e) + " then sends "
                        + e.thenSend().size();
            case Effect.Send e -> "";
            case Effect.ProposalDropped e -> "dropped " + e.reason();
            case Effect.Commit e -> "commits" + entries(e.entries());
            case Effect.ReadReady e -> "read " + e.readId() + " ready at " + e.readIndex();
            case Effect.ReadDropped e -> "read " + e.readId() + " dropped";
            case Effect.ReadLog e -> "reads its log from " + e.fromIndex() + " to " + e.toIndex() + " for " + e.peer();
            case Effect.SendSnapshot e -> "sends a snapshot to " + e.peer();
            case Effect.InstallSnapshot e ->
                "installs snapshot " + id(e.snapshot().id());

            case Effect.TransferEnded e -> "transfer to " + e.to() + (e.completed() ? " completed" : " failed");
        };
    }

    private static String hardState(Effect.Persist persist) {
        HardState state = persist.hardState();
        return state == null
                ? ""
                : " term " + state.currentTerm() + " vote " + state.votedFor() + " commit " + state.commitIndex();
    }

    private static String round(long round) {
        return round == 0 ? "" : " round " + round;
    }

    private static String id(EntryId id) {
        return id.term() + "/" + id.index();
    }

    private static String entries(List<Entry> entries) {
        return entries.isEmpty()
                ? ""
                : entries.stream()
                        .map(entry -> id(entry.id()) + ":" + TestStateMachine.text(entry.payload()))
                        .collect(Collectors.joining(" ", " [", "]"));
    }
}
