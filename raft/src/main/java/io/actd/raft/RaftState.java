package io.actd.raft;

import io.actd.raft.invariant.Invariant;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state that outlives a role: term, vote, log, commit index, membership, and the effects of the current event.
 *
 * <p>The roles implement the algorithm; this class checks the safety properties of Figure 3. It also tracks durability:
 * a message that depends on unwritten state waits for that write, and any other message is sent immediately.
 */
final class RaftState {
    /**
     * Limit on retained applied entries that no peer is known to need. Retaining more costs more in garbage collection
     * than reading them from disk does.
     */
    private static final long MAX_CATCH_UP_BYTES = 256 << 10;

    /** Enough entries to keep the state machine busy. More would live long enough to burden the garbage collector. */
    private static final long MAX_BACKLOG_BYTES = 4 << 20;

    private static final long MAX_BACKLOG_ELECTION_TIMEOUTS = 3;

    private final RaftConfig config;
    private final RandomGenerator random;
    private final RaftLog log;
    private final DurabilityTracker durability;
    private final StepBuilder step = new StepBuilder();

    /** [persistent] monotonic. */
    private long currentTerm;

    /** [persistent] candidate that got this member's vote in {@link #currentTerm}, 0 if none. */
    private long votedFor;

    /** [volatile] highest index known to be committed, monotonic; never above the last index. */
    private long commitIndex;

    /** [volatile] highest index emitted for applying, monotonic; at most {@link #commitIndex}. */
    private long applyingIndex;

    /** [volatile] as of {@link #membershipIndex}: a change takes effect when it is applied. */
    private Membership membership;

    /** [volatile] monotonic; later conf changes are not in {@link #membership} yet. */
    private long membershipIndex;

    /** The snapshot that is being installed. No entries are emitted for applying meanwhile. */
    private @Nullable SnapshotMetadata installing;

    private @Nullable SnapshotMetadata abandoned;

    /**
     * [volatile] the index up to which the state machine is durable, monotonic. A snapshot that is taken now is at
     * least that new.
     */
    private long storedIndex;

    /** [volatile] see {@link Event.StoreLost}. No entries are emitted for applying meanwhile. */
    private boolean storeLost;

    /** [volatile] ticks for which this member starts no election; negative if it has not postponed one in this term. */
    private int postponedTicks = -1;

    /** [volatile] ticks for which there has been a backlog, and {@link #storedIndex} has not advanced. */
    private long backlogTicks;

    private HardState lastRequestedHardState;

    RaftState(RaftConfig config, RecoveredState recovered, RandomGenerator random) {
        this.config = config;
        this.random = random;
        this.log = new RaftLog(recovered.snapshot().id());
        log.append(recovered.entries());
        currentTerm = recovered.hardState().currentTerm();
        votedFor = recovered.hardState().votedFor();
        // Applied entries are committed, even if the saved commit index is lower (spec FM-23).
        commitIndex = Math.max(recovered.hardState().commitIndex(), recovered.appliedIndex());
        // A change is appended only after the previous one is committed. A torn write can keep the entry and lose that
        // commit index, and majorities that are two changes apart need not overlap (thesis §4.1).
        commitIndex = Math.max(commitIndex, log.secondLastConfChange());
        applyingIndex = recovered.appliedIndex();
        storedIndex = recovered.appliedIndex();
        membership = recovered.membership();
        membershipIndex = recovered.appliedIndex();
        Invariant.check(
                applyingIndex >= recovered.snapshot().index(),
                "applied-covers-snapshot",
                applyingIndex,
                log.start().index());
        Invariant.check(commitIndex <= log.lastIndex(), "commit-within-log", commitIndex, log.lastIndex());
        Invariant.check(
                currentTerm >= log.last().term(),
                "log-within-term",
                currentTerm,
                log.last().term());
        lastRequestedHardState = recovered.hardState();
        durability = new DurabilityTracker(lastRequestedHardState, log.lastIndex());
    }

    // ---- accessors for the roles

    RaftConfig config() {
        return config;
    }

    long self() {
        return config.self();
    }

    RaftLog log() {
        return log;
    }

    long currentTerm() {
        return currentTerm;
    }

    long votedFor() {
        return votedFor;
    }

    long commitIndex() {
        return commitIndex;
    }

    /**
     * Returns the index up to which this member applies entries and, as leader, announces them as committed. It stops
     * before a conf change whose commit is not locally durable yet. This matters when one of two voters is removed: the
     * removed voter exits as soon as it learns of the commit. If the other voter lost the commit index in a crash, it
     * would wait forever for the removed voter's vote.
     */
    long publishableCommitIndex() {
        long first = log.firstConfChangeBetween(Math.max(durability.commitIndex(), applyingIndex), commitIndex);
        return first == 0 ? commitIndex : first - 1;
    }

    /** Returns the entry at {@link #publishableCommitIndex()}. */
    EntryId lastPublishable() {
        long index = publishableCommitIndex();
        return new EntryId(log.termAt(index), index);
    }

    /**
     * Returns whether the in-memory log is over its limit. It stays so until more entries are durable in the store and
     * compacted.
     */
    boolean isLogFull() {
        return log.sizeBytes() > config.maxLogBytes();
    }

    /**
     * Returns whether the log may grow. A full log may only if the snapshot that would empty it cannot be taken before
     * another entry is committed.
     */
    boolean acceptsEntries() {
        return !isLogFull() || commitIndex < neededSnapshotIndex();
    }

    /**
     * Returns whether the log has so many entries which the store lacks that a member which catches up should get no
     * more for now. It can write its WAL much faster than it can apply, and would hold the difference in memory. A
     * store that makes no progress does not count, because the majority may soon need this member's log.
     */
    boolean isApplyingBacklog() {
        return !storeLost && hasBacklog() && backlogTicks < MAX_BACKLOG_ELECTION_TIMEOUTS * config.electionTicks();
    }

    private boolean hasBacklog() {
        return storedIndex < commitIndex && log.sizeBytes() > Math.min(MAX_BACKLOG_BYTES, config.maxLogBytes() / 2);
    }

    /** Returns the highest locally durable index. A leader counts itself towards a majority only up to here. */
    long durableIndex() {
        return durability.index();
    }

    Membership membership() {
        return membership;
    }

    long membershipIndex() {
        return membershipIndex;
    }

    boolean isVoter() {
        return membership.isVoter(self());
    }

    /**
     * Returns an election timeout in ticks, randomized for each role so that split votes are rare (§5.2). At most 1.7
     * election timeouts rather than 2, because competing pre-votes are settled by id and the longest timeout determines
     * the slowest failovers.
     */
    int randomElectionTimeout() {
        return config.electionTicks() + random.nextInt((config.electionTicks() * 7 + 9) / 10);
    }

    /** Returns the ticks until the next attempt after a split vote: at most half an election timeout. */
    int randomRetryTicks() {
        return 1 + random.nextInt((config.electionTicks() + 1) / 2);
    }

    /**
     * Starts no election until the timeout of any other member has elapsed. It has an effect only once in each term.
     */
    void postponeCampaign() {
        if (postponedTicks < 0) postponedTicks = 2 * config.electionTicks();
    }

    boolean isCampaignPostponed() {
        return postponedTicks > 0;
    }

    void tick() {
        if (postponedTicks > 0) postponedTicks--;
        backlogTicks = hasBacklog() ? backlogTicks + 1 : 0;
    }

    long randomReadSequence() {
        return random.nextLong();
    }

    // ---- term and vote

    /** Enters a later term, in which this member has not voted yet (§5.1). */
    void enterTerm(long term) {
        Invariant.check(term > currentTerm, "term-monotonic", term, currentTerm);
        currentTerm = term;
        votedFor = 0;
        postponedTicks = -1;
    }

    /** Records this member's vote, of which it has at most one per term (§5.2). */
    void voteFor(long candidate) {
        Invariant.check(votedFor == 0 || votedFor == candidate, "one-vote-per-term", votedFor, candidate);
        votedFor = candidate;
    }

    /** Returns whether this member's vote for itself in this term is durable. Only then may it be counted. */
    boolean isSelfVoteDurable() {
        return votedFor == self() && durability.isDurable(currentTerm, votedFor);
    }

    /**
     * Returns whether this member may campaign. It may not while a snapshot is being installed, or while a committed
     * conf change is unapplied: a majority of the outdated membership need not overlap with the current one (thesis
     * §4.1).
     */
    boolean mayCampaign() {
        return isVoter() && installing == null && !log.hasConfChangeBetween(membershipIndex, commitIndex);
    }

    /** Returns whether a conf change of the log, committed or not, is not part of the membership yet (thesis §4.1). */
    boolean hasUnappliedConfChange() {
        return log.hasConfChangeBetween(membershipIndex, log.lastIndex());
    }

    /**
     * Returns the index of the uncommitted entry that removes this member from a group of two voters; 0 if there is
     * none.
     */
    long ownRemovalFromPair() {
        long index = membership.voters().size() == 2 ? log.firstConfChangeBetween(commitIndex, log.lastIndex()) : 0;
        return index != 0 && config.removedMember().applyAsLong(log.at(index).payload()) == self() ? index : 0;
    }

    // ---- log and commit

    /** Appends entries and schedules their write. */
    void append(List<Entry> entries) {
        log.append(entries);
        step.entries.addAll(entries);
        Invariant.check(
                log.last().term() <= currentTerm, "log-within-term", log.last().term(), currentTerm);
    }

    /** Deletes an entry that conflicts with a new one, and all that follow it (§5.3). */
    void truncateFrom(long index) {
        Invariant.check(index > commitIndex, "committed-never-truncated", index, commitIndex);
        log.truncateFrom(index);
        durability.onTruncated(index);
    }

    void commitTo(long index) {
        Invariant.check(index >= commitIndex, "commit-monotonic", index, commitIndex);
        Invariant.check(index <= log.lastIndex(), "commit-within-log", index, log.lastIndex());
        commitIndex = index;
    }

    /** Drops entries that the snapshot covers from memory, except the newest ones, which slow peers may need. */
    void compact(Event.Compact compact, long retainAfterIndex) {
        long snapshotIndex = compact.snapshot().index();
        Invariant.check(snapshotIndex <= applyingIndex, "compact-only-applied", snapshotIndex, applyingIndex);
        if (snapshotIndex > storedIndex) backlogTicks = 0;
        storedIndex = Math.max(storedIndex, snapshotIndex);
        if (snapshotIndex > log.start().index()) {
            long catchUpStart =
                    Math.max(snapshotIndex - compact.keepEntries(), log.startOfLast(MAX_CATCH_UP_BYTES, snapshotIndex));
            long wanted = Math.min(catchUpStart, retainAfterIndex);
            log.compactTo(Math.max(wanted, log.startOfLast(compact.keepBytes(), snapshotIndex)));
        }
    }

    // ---- membership

    /** Adopts the membership as of {@code index}; returns false if it is already known. */
    boolean applyMembership(long index, Membership newMembership) {
        if (index <= membershipIndex) return false;
        Invariant.check(index <= applyingIndex, "membership-only-committed", index, applyingIndex);
        membership = newMembership;
        membershipIndex = index;
        return true;
    }

    void onApplied(long index) {
        Invariant.check(index <= applyingIndex, "applied-only-committed", index, applyingIndex);
    }

    // ---- snapshots

    long storedIndex() {
        return storedIndex;
    }

    boolean isStoreLost() {
        return storeLost;
    }

    void onStoreLost(long appliedIndex) {
        storeLost |= appliedIndex >= storedIndex;
    }

    void onStoreRecovered() {
        storeLost = false;
    }

    /**
     * Returns the lowest index of a snapshot that can replace a lost store, or 0 if none is needed; see
     * {@link Message.HeartbeatResponse#neededSnapshotIndex}.
     */
    long neededSnapshotIndex() {
        return storeLost && installing == null ? applyingIndex + 1 : 0;
    }

    /** Returns whether this snapshot has entries that the log lacks, or that a lost store cannot apply. */
    boolean needs(SnapshotMetadata snapshot) {
        return storeLost
                ? snapshot.index() > applyingIndex
                : snapshot.index() > commitIndex && !log.matches(snapshot.id());
    }

    /**
     * Requests installation of the received snapshot (§7). No entries are emitted until it succeeds or is abandoned.
     *
     * @return false if this snapshot or a newer one is already being installed
     */
    boolean install(SnapshotMetadata snapshot, long leader) {
        if (installing != null && installing.index() >= snapshot.index()) return false;
        installing = snapshot;
        step.sends.add(new Effect.InstallSnapshot(snapshot, leader));
        return true;
    }

    /**
     * Returns whether an earlier attempt to install this snapshot has failed. Another one probably will, until it is
     * sent again.
     */
    boolean wasAbandoned(SnapshotMetadata snapshot) {
        return snapshot.equals(abandoned);
    }

    void onSnapshotAbandoned() {
        abandoned = installing;
        installing = null;
    }

    /**
     * Records that the store now holds everything up to the snapshot (§7). If the log has the snapshot's last entry,
     * later entries are kept; otherwise the whole log is discarded.
     */
    void onSnapshotInstalled(SnapshotMetadata snapshot) {
        if (installing != null && installing.index() <= snapshot.index()) installing = null;
        if (snapshot.index() <= applyingIndex) return;
        if (log.matches(snapshot.id())) {
            log.compactTo(snapshot.index());
        } else {
            Invariant.check(snapshot.index() > commitIndex, "committed-never-truncated", snapshot.index(), commitIndex);
            log.resetTo(snapshot.id());
            durability.onTruncated(1);
        }
        durability.advanceTo(snapshot.index());
        applyingIndex = snapshot.index();
        storedIndex = snapshot.index();
        storeLost = false;
        if (snapshot.index() > commitIndex) commitTo(snapshot.index());
        applyMembership(snapshot.index(), snapshot.membership());
    }

    void onPersisted(EntryId last) {
        durability.onPersisted(last);
    }

    // ---- effects

    /** Adds an effect that only informs the caller. */
    void report(Effect notification) {
        step.notifications.add(notification);
    }

    /** Adds a read that may run; it is ordered after the commit. */
    void releaseRead(Effect.ReadReady read) {
        step.reads.add(read);
    }

    /** Requests long-running I/O from the caller: a WAL read or a snapshot transfer. */
    void requestIo(Effect request) {
        step.sends.add(request);
    }

    /**
     * Sends a message that depends only on the term and vote: immediately if they are durable, which is the usual case.
     */
    void send(Message message) {
        sendWhenDurable(message, 0);
    }

    /** Sends a message once the term, the vote and the log up to {@code upTo} are durable (§5.1, Figure 2). */
    void sendWhenDurable(Message message, long upTo) {
        if (durability.isDurable(currentTerm, votedFor) && upTo <= durability.index()) step.send(message);
        else step.sendAfterPersist(message);
    }

    /**
     * Completes the current event and returns its effects.
     *
     * @param saveCommit write the commit index even if nothing else has changed. It is only a hint, so it is normally
     *     saved along with other writes, and alone at most once per tick
     */
    List<Effect> finish(boolean saveCommit) {
        return step.build(persist(saveCommit), commit());
    }

    private List<Effect.Persist> persist(boolean saveCommit) {
        var now = new HardState(currentTerm, votedFor, commitIndex);
        // Each newly committed conf change needs a sync, even while an earlier one is being written: see
        // publishableCommitIndex().
        boolean confChangeCommitted =
                log.hasConfChangeBetween(Math.max(lastRequestedHardState.commitIndex(), applyingIndex), commitIndex);
        boolean mustSync = step.mustPersist() || now.mustSyncAfter(lastRequestedHardState) || confChangeCommitted;
        boolean changed = !now.equals(lastRequestedHardState);
        if (!mustSync && !(saveCommit && changed)) return List.of();
        lastRequestedHardState = now;
        durability.onWriteRequested(log.last(), now);
        return List.of(step.persist(changed ? now : null, log.last(), mustSync));
    }

    /**
     * Emits the committed entries. They are durable on a majority, so they need not wait for the local disk (ADR 24).
     */
    private List<Effect> commit() {
        long upTo = publishableCommitIndex();
        if (installing != null || storeLost || upTo <= applyingIndex) return List.of();
        List<Entry> entries = log.slice(applyingIndex + 1, upTo);
        applyingIndex = upTo;
        return List.of(new Effect.Commit(entries));
    }
}
