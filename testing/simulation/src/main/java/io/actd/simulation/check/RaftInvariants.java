package io.actd.simulation.check;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.peer.PeerMessage;
import io.actd.raft.EntryId;
import io.actd.raft.Message;
import io.actd.simulation.cluster.Host;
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
    private static final class LastObserved {
        @Nullable
        RaftStatus status;

        long applied;
    }

    private final List<Host> hosts;
    private final LongConsumer onLeaderElected;
    private final Consumer<String> onViolation;
    private final Map<Long, Long> leaders = new TreeMap<>(); // by term
    private final Map<Vote, Long> votes = new HashMap<>();
    private final Map<Long, Long> sentTerms = new HashMap<>(); // by member, over all restarts
    private final Map<Long, Long> termsAtStart = new HashMap<>(); // the same at its last start
    private final Map<Long, Long> maxCommitIndices = new HashMap<>(); // highest committed, by member, over all restarts
    private final LogInvariants logs;
    private final Map<String, LastObserved> last = new HashMap<>();

    /** @param onLeaderElected gets the member ID of every new leader */
    public RaftInvariants(List<Host> hosts, LongConsumer onLeaderElected, Consumer<String> onViolation) {
        this.onLeaderElected = onLeaderElected;
        this.hosts = hosts;
        this.onViolation = onViolation;
        this.logs = new LogInvariants(onViolation);
    }

    /** Called after each step of the simulation. */
    public void afterStep() {
        for (var host : hosts) {
            var api = host.api();
            if (api == null) {
                onNotServing(host.name());
                continue;
            }
            var state = api.state();
            onStatus(host.name(), host.memberId(), api.status(), state.appliedIndex(), state::appliedTerm);
        }
    }

    /** The machine does not serve. */
    void onNotServing(String name) {
        var observed = last.get(name);
        if (observed != null) observed.status = null;
    }

    /**
     * The machine serves. A member that serves again has applied all entries that it knew as committed before the restart. Its
     * disk may not have the last commit index, but the member waits for a new entry of its own, which follows them (R4).
     */
    void onStatus(String name, long member, RaftStatus status, long applied, LongSupplier appliedTerm) {
        var observed = last.computeIfAbsent(name, any -> new LastObserved());
        if (observed.status == null) observed.applied = maxCommitIndices.getOrDefault(member, 0L);
        if (applied < observed.applied)
            onViolation.accept("APPLIED_MONOTONIC " + name + ": " + applied + " after " + observed.applied);
        if (!status.equals(observed.status)) onStatusChanged(name, member, observed.status, status);
        observed.status = status;
        if (applied == observed.applied) return;
        observed.applied = applied;
        logs.onApplied(member, status.term(), new EntryId(appliedTerm.getAsLong(), applied));
    }

    private void onStatusChanged(String name, long member, @Nullable RaftStatus before, RaftStatus status) {
        checkTerm(member, status.term());
        if (before != null && status.term() < before.term())
            onViolation.accept("STATUS_MONOTONIC " + name + ": " + before + ", then " + status);
        long maxCommitIndex = maxCommitIndices.merge(member, status.commitIndex(), Math::max);
        if (status.commitIndex() < maxCommitIndex)
            onViolation.accept("COMMIT_MONOTONIC " + name + ": " + maxCommitIndex + ", then " + status);
        if (status.isLeader()) checkLeader(status.term(), member);
    }

    /** Election Safety (§5.2): there is at most one leader in a term. A member that sends messages as leader counts, too. */
    private void checkLeader(long term, long member) {
        var other = leaders.putIfAbsent(term, member);
        if (other == null) onLeaderElected.accept(member);
        if (other != null && other != member)
            onViolation.accept("ELECTION_SAFETY term " + term + " is led by " + Long.toHexString(other) + " and "
                    + Long.toHexString(member));
    }

    /** Adds the number of leader changes, and the events in logs. */
    public void addTo(Map<CoverageEvent, Long> coverage) {
        coverage.put(CoverageEvent.LEADER_CHANGED, leaderChanges());
        logs.addTo(coverage);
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
    public void onStart(long member) {
        termsAtStart.put(member, sentTerms.getOrDefault(member, 0L));
        logs.onStart(member);
    }

    /** The member has a new disk, so its old votes and acknowledgements are lost. */
    public void onDiskReplaced(long member) {
        votes.keySet().removeIf(vote -> vote.voter() == member);
        sentTerms.remove(member);
        maxCommitIndices.remove(member);
        logs.onDiskReplaced(member);
    }

    /** The reader that must get all batches which this member recovers and writes. */
    public ObservedJournal.Listener walListener(long member) {
        return logs.listener(member);
    }

    /**
     * After a restart a member's term is never lower than a term that it has sent to others (§5.1). Without a restart a message
     * may have an older term, because it waited for the disk.
     */
    private void checkTerm(long member, long term) {
        long before = termsAtStart.getOrDefault(member, 0L);
        if (term < before)
            onViolation.accept("TERM_MONOTONIC " + Long.toHexString(member) + ": " + term + " after " + before);
    }

    private void onTermSent(long member, long term) {
        checkTerm(member, term);
        sentTerms.merge(member, term, Math::max);
    }

    /** Called for every message between members, when it is sent. */
    public void onSent(PeerMessage message) {
        if (!(message instanceof PeerMessage.Raft raft)) return;
        switch (raft.message()) {
            case Message.RequestVoteResponse response -> {
                if (!response.preVote()) onTermSent(response.from(), response.term());
                if (response.granted() && !response.preVote())
                    checkVote(response.from(), response.term(), response.to());
            }
            case Message.RequestVote request -> {
                if (!request.preVote()) {
                    onTermSent(request.from(), request.term());
                    checkVote(request.from(), request.term(), request.from());
                }
            }
            case Message.AppendEntries append -> {
                onTermSent(append.from(), append.term());
                checkLeader(append.term(), append.from());
                logs.onSent(append);
            }
            case Message.Heartbeat heartbeat -> checkLeader(heartbeat.term(), heartbeat.from());
            case Message.InstallSnapshot install -> checkLeader(install.term(), install.from());
            case Message.AppendEntriesResponse response -> logs.onAcknowledged(response);
            default -> {}
        }
    }

    /** A member votes for one candidate in a term (§5.2), also after a restart, because its vote is on disk. */
    private void checkVote(long voter, long term, long candidate) {
        logs.onVote(voter, term, candidate);
        var before = votes.putIfAbsent(new Vote(term, voter), candidate);
        if (before != null && before != candidate)
            onViolation.accept("ONE_VOTE_PER_TERM " + Long.toHexString(voter) + " voted in term " + term + " for "
                    + Long.toHexString(before) + " and " + Long.toHexString(candidate));
    }
}
