package io.actd.raft;

import io.actd.raft.invariant.Invariant;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The state that outlives a role: term, vote, log, commit index, membership, and the effects of the current event.
 *
 * <p>The roles contain the rules. This class checks the properties of Figure 3, which no rule may break. It also knows
 * what is durable: a message that promises something waits for the write of that, any other message leaves at once.
 */
final class RaftState {
    /** Of applied entries that no peer is known to need. Keeping more costs the garbage collector more than reading them from disk. */
    private static final long MAX_CATCH_UP_BYTES = 256 << 10;

    private final RaftConfig config;
    private final RandomGenerator random;
    private final RaftLog log;
    private final DurabilityTracker durability;
    private final StepBuilder step = new StepBuilder();

    /** [persistent] monotonic. */
    private long currentTerm;

    /** [persistent] candidate that got this member's vote in {@link #currentTerm}, 0 if none. */
    private long votedFor;

    /** [volatile] highest index known to be committed, monotonic; never behind the last entry. */
    private long commitIndex;

    /** [volatile] highest index handed out for applying, monotonic; at most {@link #commitIndex}. */
    private long applyingIndex;

    /** [volatile] as of {@link #membershipIndex}: a change counts from when it is applied. */
    private Membership membership;

    /** [volatile] monotonic; conf changes behind it are not in {@link #membership} yet. */
    private long membershipIndex;

    /** Mark of the store that is being installed. Meanwhile no entries are handed out for applying. */
    private @Nullable SnapshotMetadata installing;

    private HardState lastRequestedHardState;
    private Effect.RoleChanged lastRole;

    RaftState(RaftConfig config, RecoveredState recovered, RandomGenerator random) {
        this.config = config;
        this.random = random;
        this.log = new RaftLog(recovered.snapshot().id());
        log.append(recovered.entries());
        currentTerm = recovered.hardState().currentTerm();
        votedFor = recovered.hardState().votedFor();
        // What was applied was committed, although the saved commit index may be behind it (spec FM-23).
        commitIndex = Math.max(recovered.hardState().commitIndex(), recovered.appliedIndex());
        applyingIndex = recovered.appliedIndex();
        membership = recovered.membership();
        membershipIndex = recovered.appliedIndex();
        Invariant.check(
                applyingIndex >= recovered.snapshot().index(),
                "applied-from-mark",
                applyingIndex,
                log.start().index());
        Invariant.check(commitIndex <= log.lastIndex(), "commit-within-log", commitIndex, log.lastIndex());
        Invariant.check(
                currentTerm >= log.last().term(),
                "log-within-term",
                currentTerm,
                log.last().term());
        lastRequestedHardState = recovered.hardState();
        lastRole = new Effect.RoleChanged(Effect.RoleName.FOLLOWER, 0, currentTerm);
        durability = new DurabilityTracker(lastRequestedHardState, log.lastIndex());
    }

    // ---- what the roles read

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
     * Up to this index this member applies committed entries and, as leader, tells others that they are committed. It
     * stops before a conf change whose commit is not on its own disk yet. This matters when one of two voters is
     * removed: it stops as soon as it hears of the commit. If the other voter forgot the commit in a crash, it would
     * wait for ever for the vote of the removed one.
     */
    long publishableCommitIndex() {
        long first = log.firstConfChangeBetween(Math.max(durability.commitIndex(), applyingIndex), commitIndex);
        return first == 0 ? commitIndex : first - 1;
    }

    /** Memory has no room for more entries until some of the present ones are durable in the store. */
    boolean isLogFull() {
        return log.sizeBytes() > config.maxLogBytes();
    }

    /** The log is durable up to here. A leader counts itself only for these entries. */
    long durableIndex() {
        return durability.index();
    }

    Membership membership() {
        return membership;
    }

    boolean isVoter() {
        return membership.isVoter(self());
    }

    /** True if this member is the only one that votes: its own disk is the majority. */
    boolean isLoneVoter() {
        return membership.voters().size() == 1 && isVoter();
    }

    /**
     * §5.2: random, so that split votes are rare; drawn anew for each role. At most 1.7 election timeouts, not 2:
     * competing pre-votes are settled by id, and the longest timeout decides how long the slowest failovers take.
     */
    int randomElectionTimeout() {
        return config.electionTicks() + random.nextInt((config.electionTicks() * 7 + 9) / 10);
    }

    /**
     * Ticks until the next attempt, once it is known that this election has no winner: at most half an election
     * timeout.
     */
    int randomRetryTicks() {
        return 1 + random.nextInt((config.electionTicks() + 1) / 2);
    }

    long randomReadSequence() {
        return random.nextLong();
    }

    // ---- term and vote

    /** §5.1: enters a later term, in which this member has not voted yet. */
    void enterTerm(long term) {
        Invariant.check(term > currentTerm, "term-monotonic", term, currentTerm);
        currentTerm = term;
        votedFor = 0;
    }

    /** §5.2: at most one vote per term. */
    void voteFor(long candidate) {
        Invariant.check(votedFor == 0 || votedFor == candidate, "one-vote-per-term", votedFor, candidate);
        votedFor = candidate;
    }

    /** True once this member's vote for itself in this term is durable. Only then it may be counted. */
    boolean isSelfVoteDurable() {
        return votedFor == self() && durability.isDurable(currentTerm, votedFor);
    }

    /**
     * True if this member may campaign. Not while a committed conf change is unapplied: it would campaign in an
     * outdated membership, whose majority need not overlap with the present one (thesis §4.1). Not while a store is
     * being installed.
     */
    boolean mayCampaign() {
        return isVoter() && installing == null && !log.hasConfChangeBetween(membershipIndex, commitIndex);
    }

    /** True while a conf change of the log, committed or not, is not part of the membership (thesis §4.1). */
    boolean hasUnappliedConfChange() {
        return log.hasConfChangeBetween(membershipIndex, log.lastIndex());
    }

    // ---- log and commit

    /** Adds entries at the end and has them written. */
    void append(List<Entry> entries) {
        log.append(entries);
        step.entries(entries);
        Invariant.check(
                log.last().term() <= currentTerm, "log-within-term", log.last().term(), currentTerm);
    }

    /** §5.3: deletes an entry that conflicts with a new one and all that follow it. */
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

    /**
     * The state machine is durable up to the mark: forgets older entries, except the newest ones that slow peers may
     * need.
     */
    void compact(Event.Compact compact, long retainAfterIndex) {
        long snapshotIndex = compact.snapshot().index();
        Invariant.check(snapshotIndex <= applyingIndex, "compact-only-applied", snapshotIndex, applyingIndex);
        if (snapshotIndex > log.start().index()) {
            long catchUpStart =
                    Math.max(snapshotIndex - compact.keepEntries(), log.startOfLast(MAX_CATCH_UP_BYTES, snapshotIndex));
            long wanted = Math.min(catchUpStart, retainAfterIndex);
            log.compactTo(Math.max(wanted, log.startOfLast(compact.keepBytes(), snapshotIndex)));
        }
    }

    // ---- membership

    /** Takes over the membership as of {@code index}; false if it is known already. */
    boolean applyMembership(long index, Membership newMembership) {
        if (index <= membershipIndex) {
            return false;
        }
        Invariant.check(index <= applyingIndex, "membership-only-committed", index, applyingIndex);
        membership = newMembership;
        membershipIndex = index;
        return true;
    }

    void onApplied(long index) {
        Invariant.check(index <= applyingIndex, "applied-within-handed-out", index, applyingIndex);
    }

    // ---- snapshots

    /** §7: asks for the received store to be installed; nothing is handed out until that has ended. */
    void install(SnapshotMetadata snapshot, long leader) {
        if (installing == null || installing.index() < snapshot.index()) {
            installing = snapshot;
            step.addIoRequest(new Effect.InstallSnapshot(snapshot, leader));
        }
    }

    void onSnapshotAbandoned() {
        installing = null;
    }

    /**
     * §7: the store now holds everything up to the mark. If the log has the mark's entry, what follows it is kept;
     * otherwise the whole log is discarded.
     */
    void onSnapshotInstalled(SnapshotMetadata snapshot) {
        if (installing != null && installing.index() <= snapshot.index()) {
            installing = null;
        }
        if (snapshot.index() <= applyingIndex) {
            return;
        }
        if (log.matches(snapshot.id())) {
            log.compactTo(snapshot.index());
        } else {
            Invariant.check(snapshot.index() > commitIndex, "committed-never-truncated", snapshot.index(), commitIndex);
            log.resetTo(snapshot.id());
            durability.onTruncated(1);
        }
        durability.advanceTo(snapshot.index());
        applyingIndex = snapshot.index();
        if (snapshot.index() > commitIndex) {
            commitTo(snapshot.index());
        }
        applyMembership(snapshot.index(), snapshot.membership());
    }

    void onPersisted(EntryId last) {
        durability.onPersisted(last);
    }

    // ---- effects

    /** Adds an effect that tells the owner something. */
    void report(Effect notification) {
        step.addNotification(notification);
    }

    /** Hands out a read that may run; it comes after the commits. */
    void releaseRead(Effect.ReadReady read) {
        step.addRead(read);
    }

    /** Asks the owner for work that takes longer than a message. */
    void requestIo(Effect request) {
        step.addIoRequest(request);
    }

    /**
     * Sends a message that promises only the term and vote of the sender: at once if these are durable, as they mostly
     * are.
     */
    void send(Message message) {
        sendWhenDurable(message, 0);
    }

    /** Sends what promises that this term, this vote and the log up to {@code upTo} survive a crash (§5.1, Figure 2). */
    void sendWhenDurable(Message message, long upTo) {
        if (durability.isDurable(currentTerm, votedFor) && upTo <= durability.index()) {
            step.send(message);
        } else {
            step.sendAfterPersist(message);
        }
    }

    /**
     * Ends the event.
     *
     * @param saveCommit write the commit index even if nothing else is to be written: it is a hint, so it rides along
     *     with other writes and is saved alone at most once a tick
     */
    Step finish(Role role, boolean saveCommit) {
        return step.build(roleChange(role), persist(saveCommit), commit());
    }

    private List<Effect> roleChange(Role role) {
        var now = new Effect.RoleChanged(role.name(), role.leader(), currentTerm);
        if (now.equals(lastRole)) {
            return List.of();
        }
        lastRole = now;
        return List.of(now);
    }

    private List<Effect.Persist> persist(boolean saveCommit) {
        var now = new HardState(currentTerm, votedFor, commitIndex);
        // Each newly committed conf change needs a sync, also while an earlier one is being written: see
        // settledCommit().
        boolean confChangeCommitted =
                log.hasConfChangeBetween(Math.max(lastRequestedHardState.commitIndex(), applyingIndex), commitIndex);
        boolean mustSync = step.mustPersist() || now.mustSyncAfter(lastRequestedHardState) || confChangeCommitted;
        boolean changed = !now.equals(lastRequestedHardState);
        if (!mustSync && !(saveCommit && changed)) {
            return List.of();
        }
        lastRequestedHardState = now;
        durability.onWriteRequested(log.last(), now);
        return List.of(step.persist(changed ? now : null, log.last(), mustSync));
    }

    /**
     * Hands out the entries that are committed and durable here. A follower could apply them before its own write ends,
     * since a majority has them. By waiting, every member has its applied entries in its log after a crash, and the
     * recovered state is checked for that.
     */
    private List<Effect> commit() {
        long upTo = Math.min(publishableCommitIndex(), durability.index());
        if (installing != null || upTo <= applyingIndex) {
            return List.of();
        }
        List<Entry> entries = log.slice(applyingIndex + 1, upTo);
        applyingIndex = upTo;
        return List.of(new Effect.Commit(entries));
    }
}
