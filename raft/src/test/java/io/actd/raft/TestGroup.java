package io.actd.raft;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group on a reliable network: messages arrive in order and writes complete immediately, unless the test injects
 * faults.
 */
final class TestGroup implements TestNode.Environment {
    private final Map<Long, TestNode> nodes = new TreeMap<>();
    private final Deque<Message> network = new ArrayDeque<>();
    private final Map<Long, TestStateMachine> received = new TreeMap<>();
    private final Set<List<Long>> cut = new HashSet<>();
    private final Set<Long> slowDisks = new HashSet<>();
    private final List<TestNode.Status> roleChanges = new ArrayList<>();
    private final List<Effect> effects = new ArrayList<>();
    private final UnaryOperator<RaftConfigBuilder> tuning;
    private Predicate<Message> lost = message -> false;
    private Consumer<String> trace = line -> {};
    private boolean sendSnapshots = true;

    private TestGroup(UnaryOperator<RaftConfigBuilder> tuning) {
        this.tuning = tuning;
    }

    static TestGroup of(long... voters) {
        return tuned(UnaryOperator.identity(), voters);
    }

    static TestGroup tuned(UnaryOperator<RaftConfigBuilder> tuning, long... voters) {
        var group = new TestGroup(tuning);
        var membership = Membership.of(Set.copyOf(Arrays.stream(voters).boxed().toList()), Set.of());
        for (long id : voters) group.add(id, membership, new TestDisk());
        return group;
    }

    TestNode add(long id, Membership membership, TestDisk disk) {
        var node = new TestNode(tuning.apply(new RaftConfigBuilder(id)).build(), disk, membership, id, this);
        nodes.put(id, node);
        return node;
    }

    void traceTo(Consumer<String> newTrace) {
        trace = newTrace;
    }

    Collection<TestNode> nodes() {
        return nodes.values();
    }

    TestNode node(long id) {
        TestNode node = nodes.get(id);
        if (node == null) throw new AssertionError("no member " + id);
        return node;
    }

    Raft raft(long id) {
        return node(id).raft();
    }

    // ---- faults

    void cut(long a, long b) {
        cut.add(List.of(a, b));
        cut.add(List.of(b, a));
    }

    void isolate(long id) {
        nodes.keySet().stream().filter(other -> other != id).forEach(other -> cut(id, other));
    }

    void heal() {
        cut.clear();
        lost = message -> false;
    }

    void lose(Predicate<Message> which) {
        lost = which;
    }

    void holdDisk(long id) {
        slowDisks.add(id);
    }

    void releaseDisk(long id) {
        slowDisks.remove(id);
    }

    void holdSnapshots() {
        sendSnapshots = false;
    }

    void restart(long id) {
        node(id).restart(id + 100, true);
    }

    // ---- progress

    /** Runs until no message, write or entry is left to handle. */
    TestGroup settle() {
        for (int steps = 0; step(); steps++) {
            if (steps > 100_000) throw new AssertionError("group did not become idle");
        }
        return this;
    }

    private boolean step() {
        Message message = network.pollFirst();
        if (message != null) {
            deliver(message);
            return true;
        }
        for (TestNode node : nodes.values()) {
            if (node.hasWrites() && !slowDisks.contains(node.id())) {
                node.write();
                return true;
            }
            if (node.hasToApply()) {
                node.apply();
                return true;
            }
        }
        return false;
    }

    private void deliver(Message message) {
        TestNode receiver = nodes.get(message.to());
        if (receiver != null && !cut.contains(List.of(message.from(), message.to())) && !lost.test(message)) {
            trace.accept(TraceFormatter.of(message));
            receiver.on(new Event.Receive(message));
        } else {
            trace.accept(TraceFormatter.of(message) + " (lost)");
        }
    }

    void tick(long id, int ticks) {
        for (int i = 0; i < ticks; i++) {
            node(id).on(new Event.Tick());
            settle();
        }
    }

    void tickAll(int ticks) {
        for (int i = 0; i < ticks; i++) {
            nodes.values().forEach(node -> node.on(new Event.Tick()));
            settle();
        }
    }

    /** Makes {@code id} the leader. */
    TestGroup elect(long id) {
        node(id).on(new Event.Campaign());
        return settle();
    }

    TestGroup propose(long id, String... commands) {
        node(id).propose(commands);
        return settle();
    }

    TestGroup change(long id, String change) {
        node(id).proposeChange(change);
        return settle();
    }

    // ---- recorded output

    /** Effects of that kind since the last {@link #clearRecorded}. */
    <E extends Effect> List<E> seen(Class<E> kind) {
        return effects.stream().filter(kind::isInstance).map(kind::cast).toList();
    }

    List<TestNode.Status> roleChanges() {
        return List.copyOf(roleChanges);
    }

    void clearRecorded() {
        roleChanges.clear();
        effects.clear();
    }

    /** The commands that a member has applied, without no-ops. */
    List<String> commands(long id) {
        return node(id).store().history().stream()
                .map(entry -> TestStateMachine.text(entry.payload()))
                .filter(text -> !text.isEmpty())
                .toList();
    }

    // ---- TestNode.Environment

    @Override
    public void send(Message message) {
        network.addLast(message);
    }

    @Override
    public void roleChanged(TestNode node, TestNode.Status status) {
        roleChanges.add(status);
        trace.accept(node.id() + " is " + status.role() + " in term " + status.term() + ", leader " + status.leader());
    }

    @Override
    public void effect(TestNode node, Event event, Effect effect) {
        effects.add(effect);
        String line = TraceFormatter.of(effect);
        if (!line.isEmpty()) trace.accept(node.id() + " " + line);
        if (effect instanceof Effect.SendSnapshot send && sendSnapshots) {
            TestStateMachine copy = node.store().copy();
            received.put(send.peer(), copy);
            node.on(new Event.SnapshotSent(send.peer(), copy.snapshot(), true));
        }
    }

    @Override
    public @Nullable TestStateMachine received(TestNode node, SnapshotMetadata snapshot) {
        TestStateMachine store = received.get(node.id());
        return store != null && store.snapshot().id().equals(snapshot.id()) ? store : null;
    }
}
