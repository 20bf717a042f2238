package io.actd.raft;

import io.actd.raft.Message.AppendEntries;
import io.actd.raft.Message.AppendEntriesResponse;
import io.actd.raft.invariant.Invariant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;

/** Replicates the leader's log (§5.3): tracks each peer's progress and decides what to send to it. */
final class Replication {
    /**
     * Election timeouts after which a peer that received a snapshot is probed again, unless it responds that it is
     * installing it.
     */
    private static final int INSTALL_ELECTION_TIMEOUTS = 10;

    /** Snapshots that are sent to learners at a time. Each takes memory, and bandwidth of the disk and the network. */
    private static final int MAX_LEARNER_SNAPSHOTS = 4;

    private final RaftState state;
    private final AnnouncedIndex announced;
    private final Map<Long, Progress> peers = new TreeMap<>(Long::compareUnsigned);
    private List<Long> successors = List.of();

    Replication(RaftState state, AnnouncedIndex announced) {
        this.state = state;
        this.announced = announced;
        trackNewPeers();
    }

    private List<Progress> trackNewPeers() {
        List<Progress> added = new ArrayList<>();
        Membership membership = state.membership();
        for (SortedSet<Long> ids : List.of(membership.voters(), membership.learners())) {
            for (long peer : ids) {
                if (peer != state.self() && !peers.containsKey(peer)) {
                    // Figure 2: nextIndex starts after the leader's last entry, matchIndex at 0.
                    var progress = new Progress(state.config(), state.log().lastIndex() + 1);
                    peers.put(peer, progress);
                    added.add(progress);
                }
            }
        }
        peers.forEach((peer, progress) -> progress.resizeWindow(windowBytes(peer)));
        return added;
    }

    /**
     * Returns how many bytes may be in flight to a peer. The learners divide one window, so that the memory for them
     * does not grow with their number.
     */
    private long windowBytes(long peer) {
        var learners = state.membership().learners();
        return Math.ceilDiv(state.config().maxInflightBytes(), learners.contains(peer) ? learners.size() : 1);
    }

    private int messageBytes(long peer) {
        int maxBytes = state.config().maxMessageBytes();
        return state.membership().isVoter(peer) ? maxBytes : (int) Math.min(maxBytes, windowBytes(peer));
    }

    /**
     * Stops tracking removed peers and starts probing new ones. New peers initially count as active, so that adding a
     * member to a small group does not immediately cost the leader its quorum.
     */
    void onMembershipChanged() {
        peers.keySet().removeIf(peer -> !state.membership().contains(peer));
        trackNewPeers().forEach(Progress::markActive);
        peers.forEach((peer, progress) -> send(peer, progress, progress.state() instanceof Progress.Probe));
    }

    // ---- sending

    /**
     * Sends each peer as many entries as its progress allows.
     *
     * @param evenIfEmpty also send an append without entries
     */
    void sendAll(boolean evenIfEmpty) {
        peers.forEach((peer, progress) -> send(peer, progress, evenIfEmpty));
    }

    /** Sends the commit index and the announced index to the peers that lack them. */
    void sendNotices() {
        peers.forEach(this::sendEntriesOrNotice);
    }

    private void sendEntriesOrNotice(long peer, Progress progress) {
        boolean lacksIndex = progress.lacks(state.publishableCommitIndex(), announced.forPeer(peer));
        boolean hasAllEntries = progress.state() instanceof Progress.Replicate
                && progress.nextIndex() > state.log().lastIndex();
        if (lacksIndex && hasAllEntries) send(peer, progress, state.log().last(), List.of(), true);
        else send(peer, progress, lacksIndex);
    }

    private void send(long peer, Progress progress, boolean evenIfEmpty) {
        boolean empty = evenIfEmpty;
        while (progress.maySend()
                && (empty || progress.nextIndex() <= state.log().lastIndex())) {
            if (progress.probeHasEntries()) {
                send(peer, progress, progress.lastSent(), List.of());
                return;
            }
            if (!state.log().hasTermAt(progress.nextIndex() - 1)) {
                readLog(peer, progress);
                return;
            }
            sendNext(peer, progress);
            empty = false;
        }
    }

    private void sendNext(long peer, Progress progress) {
        RaftLog log = state.log();
        long next = progress.nextIndex();
        var previous = new EntryId(log.termAt(next - 1), next - 1);
        send(peer, progress, previous, log.slice(next, messageBytes(peer)));
    }

    private void send(long peer, Progress progress, EntryId previous, List<Entry> entries) {
        send(peer, progress, previous, entries, false);
    }

    private void send(long peer, Progress progress, EntryId previous, List<Entry> entries, boolean notice) {
        long commitIndex = state.publishableCommitIndex();
        long announcedIndex = announced.forPeer(peer);
        state.send(new AppendEntries(
                state.self(), peer, state.currentTerm(), previous, entries, commitIndex, announcedIndex, notice));
        progress.onSent(entries, commitIndex, announcedIndex);
    }

    /**
     * Requests a disk read for a peer that needs entries which are no longer in memory. Inactive peers are skipped,
     * because the entries would be read repeatedly. A peer with an empty log gets a snapshot, which is faster than
     * applying the whole log.
     */
    private void readLog(long peer, Progress progress) {
        if (progress.nextIndex() == 1) {
            sendSnapshot(peer, progress);
            return;
        }
        if (progress.recentlyActive() && progress.beginReading()) {
            state.requestIo(new Effect.ReadLog(
                    peer, progress.nextIndex(), state.log().start().index(), messageBytes(peer)));
        }
    }

    /** Sends entries read from disk if the peer still needs exactly these. Otherwise reevaluates what it needs. */
    void onLogRead(Event.LogRead read) {
        Progress progress = peers.get(read.peer());
        if (progress == null) return;
        progress.endReading(!read.entries().isEmpty());
        if (progress.state() instanceof Progress.Snapshot) return;
        boolean inMemory = state.log().hasTermAt(progress.nextIndex() - 1);
        if (!inMemory && read.entries().isEmpty()) {
            sendSnapshot(read.peer(), progress);
            return;
        }
        if (!inMemory
                && read.previous().index() == progress.nextIndex() - 1
                && progress.maySend()
                && !progress.probeHasEntries()) {
            send(read.peer(), progress, read.previous(), read.entries());
        }
        send(read.peer(), progress, progress.state() instanceof Progress.Probe);
    }

    /**
     * Sends a snapshot to a peer that needs discarded entries (§7). Inactive peers are skipped, because the costly
     * transfer would fail.
     */
    private void sendSnapshot(long peer, Progress progress) {
        if (!maySendSnapshot(peer)) {
            progress.becomePausedProbe();
        } else if (progress.recentlyActive()) {
            progress.becomeSnapshot(state.log().start().index());
            startSnapshot(peer, progress);
        }
    }

    private boolean maySendSnapshot(long peer) {
        return !state.isStoreLost() && (state.membership().isVoter(peer) || learnerSnapshots() < MAX_LEARNER_SNAPSHOTS);
    }

    private void startSnapshot(long peer, Progress progress) {
        progress.onSnapshotStarted();
        state.requestIo(new Effect.SendSnapshot(peer));
    }

    private long learnerSnapshots() {
        return state.membership().learners().stream()
                .filter(this::isReceivingSnapshot)
                .count();
    }

    /** Sends every peer a heartbeat with the index up to which its entries are committed (§5.2). */
    void heartbeat(long readRound) {
        peers.forEach((peer, progress) -> heartbeat(peer, progress, readRound));
    }

    /** Like {@link #heartbeat(long)}, but only to the voters. */
    void heartbeatVoters(long readRound) {
        peers.forEach((peer, progress) -> {
            if (state.membership().isVoter(peer)) heartbeat(peer, progress, readRound);
        });
    }

    private void heartbeat(long peer, Progress progress, long readRound) {
        // Capped at matchIndex: beyond it the peer's log may differ, and a heartbeat has no consistency check.
        long commitIndex = Math.min(progress.matchIndex(), state.publishableCommitIndex());
        state.send(new Message.Heartbeat(state.self(), peer, state.currentTerm(), commitIndex, readRound));
    }

    // ---- responses

    /** Handles a peer's acknowledgement or rejection of an append. */
    void onAppendResponse(AppendEntriesResponse response) {
        Progress progress = peers.get(response.from());
        if (progress == null) return; // removed meanwhile
        progress.markActive();
        if (response.rejected()) {
            EntryId hint = response.hint();
            long maxMatchIndex =
                    state.log().lastNotAfter(hint.index(), hint.term()).index();
            if (progress.onRejected(response.matchIndex(), maxMatchIndex)) send(response.from(), progress, true);
            return;
        }
        Invariant.check(
                response.matchIndex() <= state.log().lastIndex(),
                "match-within-leader-log",
                response.matchIndex(),
                state.log().lastIndex());
        progress.onAccepted(response.matchIndex(), state.log().firstIndex());
        // A peer whose window was full may have missed the latest commit index.
        sendEntriesOrNotice(response.from(), progress);
    }

    /** Handles a heartbeat response and follows up on unacknowledged messages, which may have been lost. */
    void onHeartbeatResponse(long peer, long neededSnapshotIndex) {
        Progress progress = peers.get(peer);
        if (progress == null) return;
        progress.markActive();
        progress.resume();
        progress.onSnapshotNeeded(neededSnapshotIndex);
        SnapshotMetadata delivered = progress.delivered();
        if (delivered != null) sendInstall(peer, delivered);
        else if (progress.needsSnapshotAt(state.storedIndex()) && maySendSnapshot(peer)) startSnapshot(peer, progress);
        if (progress.state() instanceof Progress.Replicate && !progress.maySend()) {
            // The window is full. If its messages were lost, the peer reveals that by rejecting an empty append that
            // follows them.
            send(peer, progress, progress.lastSent(), List.of());
        } else if (progress.state() instanceof Progress.Probe
                || progress.matchIndex() < state.log().lastIndex()) {
            send(peer, progress, true);
        }
    }

    void onUnreachable(long peer) {
        Progress progress = peers.get(peer);
        if (progress != null) progress.onUnreachable();
    }

    boolean mayNeedSnapshot(long peer) {
        Progress progress = peers.get(peer);
        return progress != null && progress.mayNeedSnapshot(state.log().start().index());
    }

    /** Returns whether a snapshot is being sent to the peer, so that it will not catch up soon. */
    boolean isReceivingSnapshot(long peer) {
        Progress progress = peers.get(peer);
        return progress != null && progress.isReceivingSnapshot();
    }

    boolean hasLostStore(long peer) {
        Progress progress = peers.get(peer);
        return progress != null && progress.hasLostStore();
    }

    void setSuccessors(List<Long> bestFirst) {
        successors = bestFirst;
    }

    /** Returns a rank that is higher for a better successor. */
    private int preference(long voter) {
        return successors.reversed().indexOf(voter);
    }

    /** Returns the preferred active voter among those that have a store; 0 if there is none. */
    long mostAdvancedVoterWithStore() {
        return peers.entrySet().stream()
                .filter(peer -> state.membership().isVoter(peer.getKey())
                        && peer.getValue().canLead())
                .map(Map.Entry::getKey)
                .max(Comparator.comparingInt(this::preference).thenComparingLong(this::matchIndex))
                .orElse(0L);
    }

    /**
     * Handles the result of a snapshot transfer (§7). If it was delivered, tells the peer to install it. Otherwise the
     * peer is probed again after its next heartbeat response.
     */
    void onSnapshotSent(Event.SnapshotSent sent) {
        Progress progress = peers.get(sent.peer());
        if (progress == null) return;
        if (sent.delivered() && progress.isReceivingSnapshot()) {
            progress.onDelivered(sent.snapshot());
            sendInstall(sent.peer(), sent.snapshot());
        } else {
            progress.endSnapshot();
        }
    }

    private void sendInstall(long peer, SnapshotMetadata snapshot) {
        state.send(new Message.InstallSnapshot(state.self(), peer, state.currentTerm(), snapshot));
    }

    void tick() {
        for (Progress progress : peers.values()) {
            progress.tick();
            if (progress.tickInstallTimeout(
                    INSTALL_ELECTION_TIMEOUTS * state.config().electionTicks())) {
                progress.endSnapshot();
            }
        }
    }

    /** Returns the lowest index after which an active peer, or one receiving a snapshot, needs the entries. */
    long retainAfterIndex() {
        long from = Long.MAX_VALUE;
        for (Progress progress : peers.values()) from = Math.min(from, progress.retainAfterIndex());
        return from;
    }

    /** See {@link Raft#absentPeerIndices}. */
    List<Long> absentPeerIndices(long maxTicks) {
        return peers.values().stream()
                .filter(progress -> progress.isRecentlyAbsent(maxTicks))
                .map(Progress::estimatedMatchIndex)
                .toList();
    }

    // ---- majorities

    /** Returns the highest index that is durable on a majority of the voters (§5.3). */
    long majorityIndex() {
        var voters = state.membership().voters();
        if (voters.isEmpty()) return 0;
        long[] matches = new long[voters.size()];
        int i = 0;
        for (long voter : voters) matches[i++] = matchIndex(voter);
        Arrays.sort(matches);
        return matches[matches.length - state.membership().quorum()];
    }

    /**
     * Returns the voter other than {@code except} with the highest match index; ties go to the preferred one. 0 if
     * there is none.
     */
    long mostAdvancedVoter(long except) {
        return state.membership().voters().stream()
                .filter(voter -> voter != except)
                .max(Comparator.comparingLong(this::matchIndex).thenComparingInt(this::preference))
                .orElse(0L);
    }

    long matchIndex(long peer) {
        if (peer == state.self()) return state.durableIndex(); // like its peers, the leader counts only durable entries
        Progress progress = peers.get(peer);
        return progress == null ? 0 : progress.matchIndex();
    }

    /** Returns whether a majority has responded within the election timeout (thesis §6.2). */
    boolean isQuorumActive() {
        return state.membership().hasQuorum(voter -> {
            Progress progress = peers.get(voter);
            return voter == state.self() || (progress != null && progress.recentlyActive());
        });
    }
}
