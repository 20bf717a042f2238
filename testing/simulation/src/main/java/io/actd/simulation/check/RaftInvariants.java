package io.actd.simulation.check;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.peer.PeerMessage;
import io.actd.raft.EntryId;
import io.actd.raft.Message;
import io.actd.simulation.cluster.Machine;
import io.actd.simulation.scheduler.ObservedJournal;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks Raft's promises over all members and their restarts. It uses the status of members after each step, all messages between
 * them, and the batches that they write to their logs ({@link LogInvariants}).
 */
public final class RaftInvariants {
    private record Vote(long term, long voter) {}

    /** The last status of a machine; null while it does not serve. */
    private static final class Look {
        @Nullable
        RaftStatus status;

        long applied;
    }

    private final List<Machine> machines;
    private final LongConsumer ledAnew;
    private final Consumer<String> violated;
    private final Map<Long, Long> leaders = new TreeMap<>(); // by term
    private final Map<Vote, Long> votes = new HashMap<>();
    private final Map<Long, Long> heardTerms = new HashMap<>(); // by member, over all restarts
    private final Map<Long, Long> termsAtStart = new HashMap<>(); // the same at its last start
    private final Map<Long, Long> servedIndices = new HashMap<>(); // highest committed, by member, over all restarts
    private final LogInvariants logs;
    private final Map<String, Look> last = new HashMap<>();

    /** @param ledAnew gets the member ID of every new leader */
    public RaftInvariants(List<Machine> machines, LongConsumer ledAnew, Consumer<String> violated) {
        this.ledAnew = ledAnew;
        this.machines = machines;
        this.violated = violated;
        this.logs = new LogInvariants(violated);
    }

    /** Called after each step of the simulation. */
    public void afterStep() {
        for (var machine : machines) {
            var api = machine.api();
            if (api == null) {
                gone(machine.name());
                continue;
            }
            var state = api.state();
            saw(machine.name(), machine.memberId(), api.status(), state.appliedIndex(), state::appliedTerm);
        }
    }

    /** The machine does not serve. */
    void gone(String name) {
        var look = last.get(name);
        if (look != null) look.status = null;
    }

    /**
     * The machine serves. A member that serves again has applied all entries that it knew as committed before the restart. Its
     * disk may not have the last commit index, but the member waits for a new entry of its own, which follows them (R4).
     */
    void saw(String name, long member, RaftStatus status, long applied, LongSupplier appliedTerm) {
        var look = last.computeIfAbsent(name, any -> new Look());
        if (look.status == null) look.applied = servedIndices.getOrDefault(member, 0L);
        if (applied < look.applied)
            violated.accept("APPLIED_MONOTONIC " + name + ": " + applied + " after " + look.applied);
        if (!status.equals(look.status)) changed(name, member, look.status, status);
        look.status = status;
        if (applied == look.applied) return;
        look.applied = applied;
        logs.applied(member, status.term(), new EntryId(appliedTerm.getAsLong(), applied));
    }

    private void changed(String name, long member, @Nullable RaftStatus before, RaftStatus status) {
        checkTerm(member, status.term());
        if (before != null && status.term() < before.term())
            violated.accept("STATUS_MONOTONIC " + name + ": " + before + ", then " + status);
        long served = servedIndices.merge(member, status.commitIndex(), Math::max);
        if (status.commitIndex() < served)
            violated.accept("COMMIT_MONOTONIC " + name + ": " + served + ", then " + status);
        if (status.isLeader()) checkLeader(status.term(), member);
    }

    /** Election Safety (§5.2): there is at most one leader in a term. A member that sends messages as leader counts, too. */
    private void checkLeader(long term, long member) {
        var other = leaders.putIfAbsent(term, member);
        if (other == null) ledAnew.accept(member);
        if (other != null && other != member)
            violated.accept("ELECTION_SAFETY term " + term + " is led by " + Long.toHexString(other) + " and "
                    + Long.toHexString(member));
    }

    /** Adds the number of leader changes, and the events in logs. */
    public void addTo(Map<CoverageEvent, Long> moments) {
        moments.put(CoverageEvent.LEADER_CHANGED, leaderChanges());
        logs.addTo(moments);
    }

    private long leaderChanges() {
        long changes = 0;
        long before = 0;
        for (long leader : leaders.values()) {
            if (before != 0 && before != leader) changes++;
            before = leader;
        }
        return changes;
    }

    /** A member starts again. */
    public void starts(long member) {
        termsAtStart.put(member, heardTerms.getOrDefault(member, 0L));
        logs.starts(member);
    }

    /** The member has a new disk, so its old votes and acknowledgements are lost. */
    public void forgets(long member) {
        votes.keySet().removeIf(vote -> vote.voter() == member);
        heardTerms.remove(member);
        servedIndices.remove(member);
        logs.forgets(member);
    }

    /** The reader that must get all batches which this member recovers and writes. */
    public ObservedJournal.Reader log(long member) {
        return logs.reader(member);
    }

    /**
     * After a restart a member's term is never lower than a term that it has sent to others (§5.1). Without a restart a message
     * may have an older term, because it waited for the disk.
     */
    private void checkTerm(long member, long term) {
        long before = termsAtStart.getOrDefault(member, 0L);
        if (term < before)
            violated.accept("TERM_MONOTONIC " + Long.toHexString(member) + ": " + term + " after " + before);
    }

    private void heardTerm(long member, long term) {
        checkTerm(member, term);
        heardTerms.merge(member, term, Math::max);
    }

    /** Called for every message between members, when it is sent. */
    public void sent(PeerMessage message) {
        if (!(message instanceof PeerMessage.Raft raft)) return;
        switch (raft.message()) {
            case Message.RequestVoteResponse reply -> {
                if (!reply.preVote()) heardTerm(reply.from(), reply.term());
                if (reply.granted() && !reply.preVote()) checkVote(reply.from(), reply.term(), reply.to());
            }
            case Message.RequestVote request -> {
                if (!request.preVote()) {
                    heardTerm(request.from(), request.term());
                    checkVote(request.from(), request.term(), request.from());
                }
            }
            case Message.AppendEntries append -> {
                heardTerm(append.from(), append.term());
                checkLeader(append.term(), append.from());
                logs.sent(append);
            }
            case Message.Heartbeat heartbeat -> checkLeader(heartbeat.term(), heartbeat.from());
            case Message.InstallSnapshot install -> checkLeader(install.term(), install.from());
            case Message.AppendEntriesResponse reply -> logs.acknowledged(reply);
            default -> {}
        }
    }

    /** A member votes for one candidate in a term (§5.2), also after a restart, because its vote is on disk. */
    private void checkVote(long voter, long term, long candidate) {
        logs.voted(voter, term, candidate);
        var before = votes.putIfAbsent(new Vote(term, voter), candidate);
        if (before != null && before != candidate)
            violated.accept("ONE_VOTE_PER_TERM " + Long.toHexString(voter) + " voted in term " + term + " for "
                    + Long.toHexString(before) + " and " + Long.toHexString(candidate));
    }
}
