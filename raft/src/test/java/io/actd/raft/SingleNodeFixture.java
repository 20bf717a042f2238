package io.actd.raft;

import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Member 1 of a group whose other members are played by the test. Its writes are durable immediately, unless
 * {@link #holdDisk} was called.
 */
final class SingleNodeFixture {
    static final Membership THREE = Membership.of(Set.of(1L, 2L, 3L), Set.of());

    final Raft raft;
    private final List<Effect> effects = new ArrayList<>();
    private final List<Message> sent = new ArrayList<>();
    private final List<Effect.Persist> held = new ArrayList<>();
    private final List<Effect.ReadLog> reads = new ArrayList<>();
    private boolean purged;
    private boolean holding;

    private SingleNodeFixture(Raft raft) {
        this.raft = raft;
    }

    /** A member in that term, with a log of entries of these terms. */
    static SingleNodeFixture inTerm(long term, long... logTerms) {
        return of(THREE, new HardState(term, 0, 0), UnaryOperator.identity(), logTerms);
    }

    static SingleNodeFixture of(
            Membership membership, HardState state, UnaryOperator<RaftConfigBuilder> tuning, long... logTerms) {
        var recovered = new RecoveredState(state, SnapshotMetadata.NONE, entries(1, logTerms), membership, 0);
        return new SingleNodeFixture(
                new Raft(tuning.apply(new RaftConfigBuilder(1)).build(), recovered, new Random(1)));
    }

    static RaftConfigBuilder noPreVote(RaftConfigBuilder config) {
        return config.preVote(false);
    }

    /** Leader of term 1 of members 1 to 3, with its first entry committed. */
    static SingleNodeFixture leader() {
        return leader(UnaryOperator.identity());
    }

    static SingleNodeFixture leader(UnaryOperator<RaftConfigBuilder> tuning) {
        SingleNodeFixture node = of(THREE, HardState.ZERO, tuning);
        node.elect();
        node.receive(node.ack(2, 1));
        node.clearRecorded();
        return node;
    }

    /** Entries from {@code firstIndex} on, of these terms. */
    static List<Entry> entries(long firstIndex, long... terms) {
        List<Entry> entries = new ArrayList<>();
        for (long term : terms) {
            entries.add(new Entry(
                    term, firstIndex + entries.size(), Entry.Type.NORMAL, TestStateMachine.payload("t" + term)));
        }
        return entries;
    }

    static EntryId id(long term, long index) {
        return new EntryId(term, index);
    }

    // ---- events

    SingleNodeFixture on(Event event) {
        for (Effect effect : raft.on(event)) {
            effects.add(effect);
            if (effect instanceof Effect.Send send) sent.add(send.message());
            else if (effect instanceof Effect.Persist persist) held.add(persist);
            else if (effect instanceof Effect.ReadLog read) reads.add(read);
        }
        if (!holding) writeAll();
        if (purged && !reads.isEmpty()) on(new Event.LogRead(reads.remove(0).peer(), EntryId.ZERO, List.of()));
        return this;
    }

    /** From now on the disk has no old entries for the leader to read. */
    SingleNodeFixture purge() {
        purged = true;
        return this;
    }

    SingleNodeFixture receive(Message message) {
        return on(new Event.Receive(message));
    }

    SingleNodeFixture tick(int ticks) {
        for (int i = 0; i < ticks; i++) on(new Event.Tick());
        return this;
    }

    SingleNodeFixture propose(String... commands) {
        return on(new Event.Propose(
                Entry.Type.NORMAL,
                List.of(commands).stream().map(TestStateMachine::payload).toList()));
    }

    SingleNodeFixture change(String change) {
        return on(new Event.Propose(Entry.Type.CONF_CHANGE, List.of(TestStateMachine.payload(change))));
    }

    void holdDisk() {
        holding = true;
    }

    /** Completes the oldest in-flight write. */
    void write() {
        Effect.Persist persist = held.remove(0);
        sent.addAll(persist.thenSend());
        on(new Event.Persisted(persist.last()));
    }

    void writeAll() {
        while (!held.isEmpty()) write();
    }

    /** Wins an election with the votes of member 2. */
    SingleNodeFixture elect() {
        on(new Event.Campaign());
        receive(new Message.RequestVoteResponse(2, 1, raft.currentTerm() + 1, true, true, EntryId.ZERO));
        receive(new Message.RequestVoteResponse(2, 1, raft.currentTerm(), false, true, EntryId.ZERO));
        return this;
    }

    // ---- peer messages, in this member's term

    Message.AppendEntries append(EntryId previous, long leaderCommit, long... terms) {
        return new Message.AppendEntries(
                2, 1, raft.currentTerm(), previous, entries(previous.index() + 1, terms), leaderCommit);
    }

    Message.AppendEntriesResponse ack(long peer, long index) {
        return new Message.AppendEntriesResponse(peer, 1, raft.currentTerm(), index, false, EntryId.ZERO);
    }

    Message.AppendEntriesResponse rejects(long peer, long index, EntryId hint) {
        return new Message.AppendEntriesResponse(peer, 1, raft.currentTerm(), index, true, hint);
    }

    Message.Heartbeat heartbeat(long commitIndex) {
        return new Message.Heartbeat(2, 1, raft.currentTerm(), commitIndex, 0);
    }

    static Message.RequestVote requestVote(long from, long term, EntryId last) {
        return new Message.RequestVote(from, 1, term, last, false, false, EntryId.ZERO);
    }

    static Message.RequestVote preVote(long from, long term, EntryId last) {
        return new Message.RequestVote(from, 1, term, last, true, false, EntryId.ZERO);
    }

    // ---- recorded output

    /** Messages of that kind sent since the last {@link #clearRecorded}. */
    <M extends Message> List<M> sent(Class<M> kind) {
        return sent.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    <M extends Message> M lastSent(Class<M> kind) {
        List<M> all = sent(kind);
        if (all.isEmpty()) throw new AssertionError("no " + kind.getSimpleName() + " in " + sent);
        return all.get(all.size() - 1);
    }

    <E extends Effect> List<E> seen(Class<E> kind) {
        return effects.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    /** IDs of the entries emitted for writing. */
    List<EntryId> appended() {
        return seen(Effect.Persist.class).stream()
                .flatMap(persist -> persist.entries().stream())
                .map(Entry::id)
                .toList();
    }

    /** Indices of the entries emitted for applying. */
    List<Long> committed() {
        return seen(Effect.Commit.class).stream()
                .flatMap(commit -> commit.entries().stream())
                .map(Entry::index)
                .toList();
    }

    void clearRecorded() {
        effects.clear();
        sent.clear();
    }
}
