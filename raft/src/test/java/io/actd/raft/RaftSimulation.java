package io.actd.raft;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A Raft group under random faults, fully determined by its seed. Messages are lost, duplicated, reordered and delayed;
 * disks and state machines lag; stores are lost; processes crash; the network partitions; members join, are promoted
 * and demoted, and leave. Every safety property is checked after every step.
 */
final class RaftSimulation implements TestNode.Environment {
    private record Transfer(long from, long to, TestStateMachine store) {}

    private record Link(long from, long to) {
        static Link of(Message message) {
            return new Link(message.from(), message.to());
        }
    }

    /** More messages than a healthy group ever sends between two writes. */
    private static final int MAX_MESSAGES = 100_000;

    private final Random random;
    private final Map<Long, TestNode> nodes = new TreeMap<>();
    private final List<Message> network = new ArrayList<>();
    private final List<Transfer> transfers = new ArrayList<>();
    private final Map<Long, TestStateMachine> received = new HashMap<>();
    private final Set<Long> down = new HashSet<>();
    private final Set<Long> isolated = new HashSet<>();
    private final Set<Link> delayedLinks = new HashSet<>(); // messages on these links are delayed
    private final List<Message> late = new ArrayList<>();
    private final Set<Long> slowDisks = new HashSet<>();
    private final Set<Long> slowStores = new HashSet<>();
    private final Map<Long, List<Long>> openReads = new HashMap<>();
    private final SafetyChecker checker = new SafetyChecker();
    private final int lossPercent;
    private final int faultsPerMille;
    /** Whether clients change the membership too, so that changes follow each other closely. */
    private final boolean frequentChanges;

    private final boolean losesStores;
    private boolean delaysAcknowledgements;
    private boolean healed;
    private boolean becameLeader;
    private long nextCommand;
    private long nextRead = 1;

    RaftSimulation(long seed, int voters) {
        random = new Random(seed);
        lossPercent = random.nextInt(4) * 5;
        faultsPerMille = 1 + random.nextInt(15);
        frequentChanges = seed % 3 == 0;
        losesStores = seed % 4 == 1;
        boolean preVote = random.nextBoolean();
        boolean checkQuorum = random.nextBoolean();
        var membership = Membership.of(LongStream.rangeClosed(1, voters).boxed().collect(Collectors.toSet()), Set.of());
        for (long id = 1; id <= voters + 2; id++) { // the last two are not members yet
            var config = new RaftConfigBuilder(id)
                    .preVote(preVote)
                    .checkQuorum(checkQuorum)
                    .maxInflightMessages(3)
                    .maxInflightBytes(300)
                    .maxMessageBytes(120)
                    .maxUncommittedBytes(1500)
                    .removedMember(TestStateMachine::retiredBy)
                    .build();
            TestNode node = new TestNode(config, new TestDisk(), membership, random.nextLong(), this);
            nodes.put(id, node);
            checker.started(node);
        }
    }

    void run(int steps) {
        for (int i = 0; i < steps; i++) step();
    }

    private void step() {
        int roll = random.nextInt(1000);
        if (roll < faultsPerMille) {
            injectFault();
        } else if (roll < 500) {
            deliver();
        } else if (roll < 620) {
            on(anyUp(), new Event.Tick());
        } else if (roll < 830) {
            TestNode node = anyUp();
            if (node.hasWrites() && !slowDisks.contains(node.id())) node.write();
        } else if (roll < 950) {
            TestNode node = anyUp();
            if (node.hasToApply() && !slowStores.contains(node.id())) node.apply();
        } else {
            client();
        }
    }

    private TestNode any() {
        return node(1 + random.nextInt(nodes.size()));
    }

    private TestNode anyUp() {
        TestNode node = any();
        while (down.contains(node.id())) node = any();
        return node;
    }

    private TestNode leaderOrAny() {
        TestNode leader = random.nextInt(3) == 0 ? null : leader();
        return leader == null || down.contains(leader.id()) ? anyUp() : leader;
    }

    private TestNode node(long id) {
        TestNode node = nodes.get(id);
        if (node == null) throw new AssertionError("no member " + id);
        return node;
    }

    // ---- environment actions

    private void deliver() {
        if (network.isEmpty()) return;
        // Mostly in order, sometimes out of order.
        int position = random.nextInt(4) == 0 ? random.nextInt(network.size()) : 0;
        boolean lost = !healed && random.nextInt(100) < lossPercent;
        boolean duplicated = !healed && random.nextInt(100) < lossPercent;
        Message message = duplicated ? network.get(position) : network.remove(position);
        if (delayedLinks.contains(Link.of(message))
                || (delaysAcknowledgements && message instanceof Message.AppendEntriesResponse)) {
            late.add(message);
            return;
        }
        TestNode receiver = nodes.get(message.to());
        boolean cut = isolated.contains(message.from()) != isolated.contains(message.to());
        boolean exited = node(message.from()).hasExited();
        if (receiver != null && !exited && !lost && !cut && !down.contains(message.to())) {
            on(receiver, new Event.Receive(message));
        }
    }

    private void client() {
        TestNode node = leaderOrAny();
        if (frequentChanges && random.nextBoolean()) {
            node.proposeChange(anyChange());
            return;
        }
        switch (random.nextInt(8)) {
            case 0, 1, 2 -> node.propose("w" + nextCommand++, "w" + nextCommand++);
            case 3 -> node.propose("w" + nextCommand++);
            case 4, 5, 6 -> read(node);
            default -> {
                if (node.raft().commitIndex() > 0) {
                    node.compact(random.nextInt(4));
                    if (random.nextBoolean()) node.disk().purge();
                }
            }
        }
    }

    private void read(TestNode node) {
        long id = nextRead++;
        checker.onReadRequested(id);
        openReads.computeIfAbsent(node.id(), any -> new ArrayList<>()).add(id);
        on(node, new Event.ReadIndex(id));
    }

    private void injectFault() {
        if (losesStores && random.nextInt(8) == 0) {
            TestNode node = leaderOrAny();
            if (node.hasLostStore()) node.recoverStore();
            else node.loseStore();
        }
        switch (random.nextInt(14)) {
            case 0, 1 -> {
                TestNode node = any();
                boolean staysLost = node.hasLostStore() && random.nextBoolean();
                crash(node);
                if (staysLost) node.loseStore();
            }
            case 2, 3 -> {
                if (down.size() < nodes.size() - 1) down.add(any().id());
            }
            case 4 -> down.clear();
            case 5 -> partition();
            case 6, 7 -> isolated.clear();
            case 8, 11, 12 -> leaderOrAny().proposeChange(anyChange());
            case 9 -> on(leaderOrAny(), new Event.TransferLeadership(random.nextInt(nodes.size() + 1)));
            case 10 -> on(leaderOrAny(), new Event.PeerUnreachable(any().id()));
            default -> finishSnapshotTransfer();
        }
        if (random.nextBoolean()) finishSnapshotTransfer();
        changeDelays();
    }

    /** Isolates one member, or splits the group in two. */
    private void partition() {
        if (random.nextBoolean()) isolated.add(any().id());
        else nodes.keySet().stream().filter(id -> random.nextBoolean()).forEach(isolated::add);
    }

    /** Makes a link, the acknowledgements, a disk or a store slow, or fast again. */
    private void changeDelays() {
        switch (random.nextInt(12)) {
            case 0 -> delayedLinks.add(new Link(any().id(), any().id()));
            case 1 -> {
                TestNode isolated = leaderOrAny();
                nodes.keySet().forEach(from -> delayedLinks.add(new Link(from, isolated.id())));
            }
            case 2, 3, 4 -> releaseDelayed();
            case 5 -> slowDisks.add(any().id());
            case 6 -> slowDisks.clear();
            case 7, 8 -> slowStores.add(any().id());
            case 9 -> slowStores.clear();
            case 10 -> delaysAcknowledgements = true;
            default -> {}
        }
    }

    /** Delivers the delayed messages next. */
    private void releaseDelayed() {
        delayedLinks.clear();
        delaysAcknowledgements = false;
        network.addAll(0, late);
        late.clear();
    }

    private String anyChange() {
        return switch (random.nextInt(16)) {
            case 0 -> "retire " + leaderOrAny().id();
            case 1 -> "learner " + leaderOrAny().id();
            case 2, 3, 4 -> "learner " + any().id();
            case 5, 6, 7 -> "remove " + any().id();
            default -> "voter " + any().id();
        };
    }

    private void finishSnapshotTransfer() {
        if (transfers.isEmpty()) return;
        Transfer transfer = transfers.remove(random.nextInt(transfers.size()));
        boolean delivered = healed || random.nextInt(3) > 0;
        if (delivered) received.put(transfer.to(), transfer.store());
        on(
                node(transfer.from()),
                new Event.SnapshotSent(transfer.to(), transfer.store().snapshot(), delivered));
    }

    private void crash(TestNode node) {
        checker.onReadsLost(openReads.getOrDefault(node.id(), List.of()));
        openReads.remove(node.id());
        if (random.nextBoolean()) received.remove(node.id());
        transfers.removeIf(transfer -> transfer.from() == node.id());
        int written = random.nextInt(3); // some in-flight writes still reach the disk
        while (written-- > 0 && node.hasWrites()) node.writeSilently();
        if (node.hasWrites() && random.nextBoolean()) node.writeTorn();
        node.restart(random.nextLong(), random.nextBoolean());
        down.remove(node.id());
        checker.started(node);
    }

    private void on(TestNode node, Event event) {
        node.on(event);
    }

    // ---- convergence

    /**
     * Heals all faults. Then the group must elect a leader and commit a new entry, and every member must get all
     * entries.
     */
    void healAndConverge() {
        healed = true;
        releaseDelayed();
        slowDisks.clear();
        slowStores.clear();
        isolated.clear();
        down.clear();
        nextCommand++;
        for (int round = 0; round < 400; round++) {
            nodes.values().forEach(node -> on(node, new Event.Tick()));
            settle();
            if (losesStores) {
                nodes.values().forEach(node -> node.compact(3));
                if (round % 100 == 99 && !canReplaceStores()) {
                    nodes.values().stream().filter(TestNode::hasLostStore).forEach(TestNode::recoverStore);
                }
            }
            TestNode leader = leader();
            if (leader != null && round % 20 == 19) {
                leader.propose("last");
                settle();
                if (allEqual(leader)) return;
            }
        }
        throw new RuleViolation(
                "group converges",
                nodes.values().stream()
                        .map(n -> n.id() + (n.hasLostStore() ? " without store " : " ")
                                + n.raft().role() + " t"
                                + n.raft().currentTerm() + " c" + n.raft().commitIndex() + " "
                                + n.raft().membership())
                        .toList());
    }

    /**
     * Returns whether the group must replace its lost stores by itself (ADR 25). A voter with a store must be able to
     * catch up from the logs, and the members without one must know the membership. Otherwise they get their stores
     * back.
     */
    private boolean canReplaceStores() {
        TestNode leader = leader();
        if (leader != null && !leader.hasLostStore()) return true;
        TestNode newest = Collections.max(
                nodes.values(), Comparator.comparingLong(node -> node.store().appliedIndex()));
        long logStart = nodes.values().stream()
                .mapToLong(node -> node.disk().snapshot().index())
                .reduce(1, Math::max);
        boolean hasSource = newest.store().membership().voters().stream()
                .map(this::node)
                .anyMatch(node -> !node.hasLostStore() && node.raft().commitIndex() >= logStart);
        return hasSource
                && nodes.values().stream().filter(TestNode::hasLostStore).noneMatch(RaftSimulation::hasUnappliedChange);
    }

    private static boolean hasUnappliedChange(TestNode node) {
        return node.disk().entries().stream()
                .anyMatch(entry -> entry.type() == Entry.Type.CONF_CHANGE
                        && entry.index() > node.store().appliedIndex());
    }

    private void settle() {
        boolean moved = true;
        while (moved) {
            moved = !network.isEmpty() || !transfers.isEmpty();
            for (int delivered = 0; !network.isEmpty(); delivered++) {
                if (delivered > MAX_MESSAGES) throw new AssertionError("endless message exchange: " + network.get(0));
                deliver();
            }
            finishSnapshotTransfer();
            for (TestNode node : nodes.values()) {
                while (node.hasWrites()) {
                    node.write();
                    moved = true;
                }
                while (node.hasToApply()) {
                    node.apply();
                    moved = true;
                }
            }
        }
    }

    private @Nullable TestNode leader() {
        return nodes.values().stream()
                .filter(node -> node.raft().role() == Effect.RoleName.LEADER && !node.hasExited())
                .max((a, b) -> Long.compare(a.raft().currentTerm(), b.raft().currentTerm()))
                .orElse(null);
    }

    private boolean allEqual(TestNode leader) {
        List<Entry> history = leader.store().history();
        return !leader.hasLostStore()
                && TestStateMachine.text(history.get(history.size() - 1).payload())
                        .equals("last")
                && nodes.values().stream()
                        .filter(node -> leader.raft().membership().contains(node.id()))
                        .allMatch(node -> node.store().history().equals(history));
    }

    long committed() {
        return checker.highestCommit();
    }

    // ---- TestNode.Environment

    @Override
    public void send(Message message) {
        checker.sent(node(message.from()), message);
        network.add(message);
    }

    @Override
    public void roleChanged(TestNode node, TestNode.Status status) {
        checker.roleChanged(node, status);
        becameLeader |= status.role() == Effect.RoleName.LEADER;
    }

    @Override
    public void effect(TestNode node, Event event, Effect effect) {
        checker.effect(node, effect);
        if (effect instanceof Effect.SendSnapshot send) {
            transfers.add(new Transfer(node.id(), send.peer(), node.store().copy()));
        }
        if (effect instanceof Effect.ReadReady || effect instanceof Effect.ReadDropped) {
            long id =
                    effect instanceof Effect.ReadReady ready ? ready.readId() : ((Effect.ReadDropped) effect).readId();
            openReads.getOrDefault(node.id(), List.of()).remove((Long) id);
        }
    }

    @Override
    public void after(TestNode node, Event event) {
        checker.afterEvent(node, event, becameLeader);
        becameLeader = false;
    }

    @Override
    public @Nullable TestStateMachine received(TestNode node, SnapshotMetadata snapshot) {
        TestStateMachine store = received.get(node.id());
        return store != null && store.snapshot().id().equals(snapshot.id()) ? store : null;
    }
}
