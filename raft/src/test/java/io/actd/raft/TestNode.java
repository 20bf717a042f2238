package io.actd.raft;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * One member with its disk and its state machine. The test decides when a write completes, when entries are applied,
 * and when the process crashes.
 */
final class TestNode {
    /** Receives the effects that this node does not execute itself. */
    interface Environment {
        void send(Message message);

        void effect(TestNode node, Event event, Effect effect);

        /** Called before the effects of an event that has changed the role, the leader or the term. */
        void roleChanged(TestNode node, Status status);

        /** Called when all effects of the event are executed or queued. */
        default void after(TestNode node, Event event) {}

        /** The snapshot last received from a leader; null if there is none or it has other metadata. */
        @Nullable
        TestStateMachine received(TestNode node, SnapshotMetadata snapshot);
    }

    record Status(Effect.RoleName role, long leader, long term) {}

    private final RaftConfig config;
    private final Environment environment;
    private final TestDisk disk;
    private final Deque<Effect> writes = new ArrayDeque<>();
    private final Deque<Entry> toApply = new ArrayDeque<>();
    private TestStateMachine store;
    private TestStateMachine durableStore;
    private Raft raft;
    private boolean storeLost;

    TestNode(RaftConfig config, TestDisk disk, Membership initial, long seed, Environment environment) {
        this.config = config;
        this.environment = environment;
        this.disk = disk;
        this.durableStore = new TestStateMachine(initial);
        this.store = durableStore.copy();
        this.raft = start(seed);
    }

    private Raft start(long seed) {
        var recovered = new RecoveredState(
                disk.hardState(), disk.snapshot(), disk.entries(), store.membership(), store.appliedIndex());
        return new Raft(config, recovered, new Random(seed));
    }

    /**
     * Crashes and restarts the process. Unfinished writes are lost.
     *
     * @param storeSurvives if false, or if the store may not be flushed, it loses everything since its last sync
     */
    void restart(long seed, boolean storeSurvives) {
        if (storeSurvives && mayFlush()) durableStore = store;
        storeLost = false;
        writes.clear();
        toApply.clear();
        store = durableStore.copy();
        raft = start(seed);
    }

    /** Stops applying until a snapshot is installed. After a restart, the loss must be reported again. */
    void loseStore() {
        storeLost = true;
        on(new Event.StoreLost(store.appliedIndex()));
    }

    void recoverStore() {
        storeLost = false;
        on(new Event.StoreRecovered());
    }

    boolean hasLostStore() {
        return storeLost;
    }

    private boolean mayFlush() {
        return store.appliedIndex() <= raft.persistedIndex();
    }

    long id() {
        return config.self();
    }

    Raft raft() {
        return raft;
    }

    TestDisk disk() {
        return disk;
    }

    TestStateMachine store() {
        return store;
    }

    private Status status() {
        return new Status(raft.role(), raft.leader(), raft.currentTerm());
    }

    void on(Event event) {
        Status before = status();
        List<Effect> effects = raft.on(event);
        if (!status().equals(before)) environment.roleChanged(this, status());
        for (Effect effect : effects) {
            switch (effect) {
                case Effect.Persist persist -> writes.addLast(persist);
                case Effect.InstallSnapshot install -> writes.addLast(install);
                case Effect.ReadLog read -> writes.addLast(read);
                case Effect.Send send -> environment.send(send.message());
                case Effect.Commit commit -> toApply.addAll(commit.entries());
                default -> {}
            }
            environment.effect(this, event, effect);
        }
        environment.after(this, event);
    }

    boolean hasWrites() {
        return !writes.isEmpty();
    }

    /** The oldest write becomes durable. */
    void write() {
        switch (writes.removeFirst()) {
            case Effect.Persist persist -> {
                disk.write(persist);
                persist.thenSend().forEach(environment::send);
                on(new Event.Persisted(persist.last()));
            }
            case Effect.InstallSnapshot install -> install(install.snapshot());
            case Effect.ReadLog read -> on(disk.read(read));
            default -> throw new AssertionError();
        }
    }

    /** The oldest write becomes durable, but the process crashes before it can report that. */
    void writeSilently() {
        if (writes.removeFirst() instanceof Effect.Persist persist) disk.write(persist);
    }

    /** Like {@link #writeSilently}, but the commit index, which follows the entries in the WAL, is lost. */
    void writeTorn() {
        long commitIndex = disk.hardState().commitIndex();
        writeSilently();
        var torn =
                new HardState(disk.hardState().currentTerm(), disk.hardState().votedFor(), commitIndex);
        disk.write(new Effect.Persist(torn, List.of(), EntryId.ZERO, true, List.of()));
    }

    /** True once it has applied its permanent removal, after which a real member exits. */
    boolean hasExited() {
        return store.isRetired(id());
    }

    private void install(SnapshotMetadata snapshot) {
        TestStateMachine received = environment.received(this, snapshot);
        if (received == null) {
            on(new Event.SnapshotAbandoned(snapshot));
            return;
        }
        applyAll();
        toApply.clear();
        storeLost = false;
        store = received.copy();
        durableStore = received.copy();
        disk.snapshot(snapshot);
        on(new Event.SnapshotInstalled(snapshot));
    }

    boolean hasToApply() {
        return !storeLost && !toApply.isEmpty();
    }

    /** Applies the next committed entry. */
    void apply() {
        Entry entry = toApply.removeFirst();
        store.apply(entry);
        if (entry.type() == Entry.Type.CONF_CHANGE) on(new Event.MembershipApplied(entry.index(), store.membership()));
        on(new Event.Applied(entry.index()));
    }

    void applyAll() {
        while (hasToApply()) apply();
    }

    /** Makes the store durable and compacts the log up to it. */
    void compact(long keepEntries) {
        SnapshotMetadata snapshot = store.snapshot();
        if (snapshot.index() > disk.snapshot().index() && mayFlush() && !storeLost) {
            durableStore = store.copy();
            disk.snapshot(snapshot);
            on(new Event.Compact(snapshot, keepEntries, keepEntries == 0 ? 0 : Long.MAX_VALUE));
        }
    }

    void propose(String... commands) {
        on(new Event.Propose(
                Entry.Type.NORMAL,
                List.of(commands).stream().map(TestStateMachine::payload).toList()));
    }

    void proposeChange(String change) {
        on(new Event.Propose(Entry.Type.CONF_CHANGE, List.of(TestStateMachine.payload(change))));
    }
}
