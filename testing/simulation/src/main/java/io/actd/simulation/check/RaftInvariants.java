package io.actd.simulation.check;

import io.actd.actors.api.RaftStatus;
import io.actd.actors.peer.PeerMessage;
import io.actd.raft.EntryId;
import io.actd.raft.Message;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.ObservedJournal;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks Raft's invariants across members and restarts. Its inputs are the status of each member after each step, all
 * peer messages, and the batches that members write to their WAL ({@link LogInvariants}).
 */
public final class RaftInvariants {
    private record Vote(long term, long voter) {}

    /** The last observed state of a host; the status is null while it is not serving. */
    private static final class LastObserved {
        @Nullable
        RaftStatus status;

        long applied;
    }

    private final List<Host> hosts;
    private final LongConsumer onLeaderElected;
    private final Map<CoverageEvent, Long> transfers = new EnumMap<>(CoverageEvent.class);
    private final Consumer<String> onViolation;
    private final Map<Long, Long> leaders = new TreeMap<>(); // by term
    private final Map<Vote, Long> votes = new HashMap<>();
    private final Map<Long, Long> sentTerms = new HashMap<>(); // by member, across restarts
    private final Map<Long, Long> termsAtStart = new HashMap<>(); // the sent term as of the member's last start
    private final Map<Long, Long> maxCommitIndices = new HashMap<>(); // by member, across restarts
    private final LogInvariants logs;
    private final Map<String, LastObserved> last = new HashMap<>();

    /**
     * Creates a checker for these hosts.
     *
     * @param onLeaderElected receives the member id of the leader of each new term
     */
    public RaftInvariants(List<Host> hosts, LongConsumer onLeaderElected, Consumer<String> onViolation) {
        this.onLeaderElected = onLeaderElected;
        this.hosts = hosts;
        this.onViolation = onViolation;
        this.logs = new LogInvariants(onViolation);
    }

    /** Checks all hosts; call after each step of the simulation. */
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

    void onNotServing(String name) {
        var observed = last.get(name);
        if (observed != null) observed.status = null;
    }

    /**
     * Checks a serving host. A member that serves again after a restart has applied all entries that it knew to be
     * committed before. Its disk may lack the last commit index, but the member waits for a new entry of its own, which
     * follows them (R4).
     */
    void onStatus(String name, long member, RaftStatus status, long applied, LongSupplier appliedTerm) {
        var observed = last.computeIfAbsent(name, any -> new LastObserved());
        if (observed.status == null) observed.applied = maxCommitIndices.getOrDefault(member, 0L);
        if (applied < observed.applied) {
            onViolation.accept("APPLIED_MONOTONIC " + name + ": " + applied + " after " + observed.applied);
        }
        if (!status.equals(observed.status)) onStatusChanged(name, member, observed.status, status);
        observed.status = status;
        if (applied == observed.applied) return;
        observed.applied = applied;
        logs.onApplied(member, status.term(), new EntryId(appliedTerm.getAsLong(), applied));
    }

    private void onStatusChanged(String name, long member, @Nullable RaftStatus before, RaftStatus status) {
        checkTerm(member, status.term());
        if (before != null && status.term() < before.term()) {
            onViolation.accept("STATUS_MONOTONIC " + name + ": " + before + ", then " + status);
        }
        long maxCommitIndex = maxCommitIndices.merge(member, status.commitIndex(), Math::max);
        if (status.commitIndex() < maxCommitIndex) {
            onViolation.accept("COMMIT_MONOTONIC " + name + ": " + maxCommitIndex + ", then " + status);
        }
        if (status.isLeader()) checkLeader(status.term(), member);
    }

    /**
     * Election Safety (§5.2): a term has at most one leader. A member that sends a leader's messages counts as leader.
     */
    private void checkLeader(long term, long member) {
        var other = leaders.putIfAbsent(term, member);
        if (other == null) onLeaderElected.accept(member);
        if (other != null && other != member) {
            onViolation.accept("ELECTION_SAFETY term " + term + " is led by " + Long.toHexString(other) + " and "
                    + Long.toHexString(member));
        }
    }

    /**
     * Adds the number of leader changes, replaced entries, installed snapshots and resumed transfers to
     * {@code coverage}.
     */
    public void addTo(Map<CoverageEvent, Long> coverage) {
        coverage.put(CoverageEvent.LEADER_CHANGED, leaderChanges());
        coverage.putAll(transfers);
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

    /** Records that a member starts or restarts. */
    public void onStart(long member) {
        termsAtStart.put(member, sentTerms.getOrDefault(member, 0L));
        logs.onStart(member);
    }

    /** Records that a member has another disk, so that its earlier votes and acknowledgements no longer bind it. */
    public void onDiskReplaced(long member) {
        votes.keySet().removeIf(vote -> vote.voter() == member);
        sentTerms.remove(member);
        maxCommitIndices.remove(member);
        logs.onDiskReplaced(member);
    }

    /** Returns the listener that must receive all batches which this member recovers and writes. */
    public ObservedJournal.Listener walListener(long member) {
        return logs.listener(member);
    }

    /**
     * After a restart, a member's term is never lower than a term that it has sent to a peer (§5.1). Without a restart,
     * a message may carry an older term, because it waited for the disk.
     */
    private void checkTerm(long member, long term) {
        long before = termsAtStart.getOrDefault(member, 0L);
        if (term < before) {
            onViolation.accept("TERM_MONOTONIC " + Long.toHexString(member) + ": " + term + " after " + before);
        }
    }

    private void onTermSent(long member, long term) {
        checkTerm(member, term);
        sentTerms.merge(member, term, Math::max);
    }

    /** Checks a peer message; call for every message when it is sent. */
    public void onSent(PeerMessage message) {
        if (message instanceof PeerMessage.Protobuf ack
                && ack.envelope().hasSnapshotAck()
                && !ack.envelope().getSnapshotAck().getResumeAfter().isEmpty()) {
            if (ack.envelope().getSnapshotAck().getComplete()) {
                transfers.merge(CoverageEvent.TRANSFER_RESUMED, 1L, Long::sum);
            }
            if (!ack.envelope().getSnapshotAck().getError().isEmpty()) {
                transfers.merge(CoverageEvent.RESUMED_TRANSFER_REJECTED, 1L, Long::sum);
            }
        }
        if (!(message instanceof PeerMessage.Raft raft)) return;
        switch (raft.message()) {
            case Message.RequestVoteResponse response -> {
                if (!response.preVote()) onTermSent(response.from(), response.term());
                if (response.granted() && !response.preVote()) {
                    checkVote(response.from(), response.term(), response.to());
                }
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

    /** A member votes for at most one candidate per term (§5.2), even across restarts, because its vote is durable. */
    private void checkVote(long voter, long term, long candidate) {
        logs.onVote(voter, term, candidate);
        var before = votes.putIfAbsent(new Vote(term, voter), candidate);
        if (before != null && before != candidate) {
            onViolation.accept("ONE_VOTE_PER_TERM " + Long.toHexString(voter) + " voted in term " + term + " for "
                    + Long.toHexString(before) + " and " + Long.toHexString(candidate));
        }
    }
}
