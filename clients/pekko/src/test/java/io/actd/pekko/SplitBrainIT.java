package io.actd.pekko;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdNode;
import io.actd.junit5.ActdTest;
import io.actd.junit5.Application;
import io.actd.junit5.Direction;
import io.actd.junit5.TestConductor;
import io.actd.testkit.Polling;
import io.actd.testkit.TestSize;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runs three Pekko nodes against a three-member store. In each round the network is partitioned, or a node or a member
 * is killed. Checks that two singletons never overlap, that at least one node survives, and that the singleton comes
 * back. {@code -Dfaults.scale=8} runs each fault eight times.
 */
@ActdTest(members = 3)
@Tag("slow")
class SplitBrainIT {
    /** {@link LeaseIT} also tests a killed leader of the store, and {@code AuctionServiceIT} a killed node. */
    private static final List<Fault> FAULTS =
            TestSize.of(List.of(Fault.SPLIT_AND_PAUSED_MEMBER, Fault.ONE_BROKEN_LINK), List.of(Fault.values()));

    private static final int ROUNDS = FAULTS.size() * Integer.getInteger("faults.scale", 1);
    private static final long SEED = Long.getLong("faults.seed", 1);
    private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(3);

    /** The time in which a node had the singleton, in nanoseconds. */
    private record SingletonPeriod(long from, long until) {}

    private final TestConductor conductor;
    private final List<Node> nodes = new ArrayList<>();
    private final List<SingletonPeriod> periods = new ArrayList<>();

    /** The fault of a round. */
    private enum Fault {
        SPLIT,
        KILLED_NODE,
        KILLED_MEMBER,
        SPLIT_AND_KILLED_MEMBER,
        SPLIT_AND_PAUSED_MEMBER,
        EACH_NODE_ALONE,
        ONE_BROKEN_LINK
    }

    /** What the log of a {@link SplitBrainNode} has said so far. */
    private final class Node {
        final ActdNode process;
        int linesRead;

        /** That of its actor system, once it has joined. */
        @Nullable
        String id;
        /** The IDs of the members that are up, as far as this node knows. */
        List<String> members = List.of();
        /** How often its actor system has terminated. */
        int terminations;
        /** The time at which it got the singleton; 0 if it does not have it. */
        long since;

        Node(ActdNode process) {
            this.process = process;
        }

        void readLog() {
            var lines = process.log();
            while (linesRead < lines.size()) onLine(lines.get(linesRead++));
        }

        private void onLine(String line) {
            if (!line.startsWith(SplitBrainNode.EVENT_PREFIX)) return;
            var words = line.split(" ", 4);
            long time = Long.parseLong(words[1]);
            switch (words[2]) {
                case "up" -> id = words[3];
                case "sees" -> members = List.of(words[3].split(" "));
                case "down" -> onTerminated();
                case "begins" -> since = time;
                case "ends" -> onSingletonStopped(time);
                default -> throw new IllegalStateException(line);
            }
        }

        private void onTerminated() {
            id = null;
            terminations++;
        }

        private void onSingletonStopped(long time) {
            if (since != 0) periods.add(new SingletonPeriod(since, time));
            since = 0;
        }

        void kill() {
            process.kill();
            readLog();
            onSingletonStopped(System.nanoTime());
            onTerminated();
        }

        void disconnectFrom(Node other) {
            conductor.blackhole(process.name(), other.process.name(), Direction.BOTH);
        }
    }

    SplitBrainIT(TestConductor conductor) {
        this.conductor = conductor;
    }

    private void await(String what, BooleanSupplier condition) {
        Polling.await(what, AWAIT_TIMEOUT, () -> {
            nodes.forEach(Node::readLog);
            return Optional.of(true).filter(unused -> condition.getAsBoolean());
        });
    }

    /**
     * Pekko detects the loss of a node that has only just joined seconds later than that of the others, and may then
     * down all nodes as unstable. So the gossip must have converged.
     */
    private boolean isHealthy() {
        return singletonHost() != null && nodes.stream().allMatch(this::isSeenByAll);
    }

    private boolean isSeenByAll(Node node) {
        return node.id != null && nodes.stream().allMatch(other -> other.members.contains(node.id));
    }

    private @Nullable Node singletonHost() {
        return nodes.stream().filter(node -> node.since != 0).findFirst().orElse(null);
    }

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void partitionsAndKills_oneSideSurvivesWithOneSingleton(ActdCluster store) {
        var application = Application.of(SplitBrainNode.class)
                .withConfig(SplitBrainNode.SETTINGS)
                .withJvmOptions("-Xmx256m", "-XX:+UseSerialGC");
        for (var process : conductor.start(application, "a", "b", "c")) nodes.add(new Node(process));
        await("the first cluster", this::isHealthy);
        var random = new Random(SEED);
        for (int round = 0; round < ROUNDS; round++) {
            var fault = FAULTS.get(round % FAULTS.size());
            runRound(fault, nodes.get(random.nextInt(nodes.size())), store);
            assertNoOverlappingSingletons();
        }
    }

    /** Checks that no two singletons overlapped; one that still runs counts as well. */
    private void assertNoOverlappingSingletons() {
        var all = new ArrayList<>(periods);
        for (var node : nodes) {
            if (node.since != 0) all.add(new SingletonPeriod(node.since, Long.MAX_VALUE));
        }
        all.sort(Comparator.comparingLong(SingletonPeriod::from));
        for (int i = 1; i < all.size(); i++) {
            assertTrue(all.get(i - 1).until <= all.get(i).from, "two singletons at the same time");
        }
    }

    /** @param victim the node that is killed, or alone on its side of the split */
    private void runRound(Fault fault, Node victim, ActdCluster store) {
        var singletonHost = singletonHost();
        var others = nodes.stream().filter(node -> node != victim).toList();
        var before = nodes.stream().collect(Collectors.toMap(node -> node, node -> node.terminations));
        Predicate<Node> terminated = node -> node.terminations > before.get(node);
        var member = store.leader();
        long begun = System.nanoTime();
        if (fault == Fault.KILLED_MEMBER || fault == Fault.SPLIT_AND_KILLED_MEMBER) member.kill();
        if (fault == Fault.SPLIT_AND_PAUSED_MEMBER) member.pause();
        switch (fault) {
            case KILLED_MEMBER -> {}
            case KILLED_NODE -> victim.kill();
            case EACH_NODE_ALONE, ONE_BROKEN_LINK -> {
                others.getFirst().disconnectFrom(others.getLast());
                if (fault == Fault.EACH_NODE_ALONE) others.forEach(victim::disconnectFrom);
                await(
                        "the end of two nodes",
                        () -> nodes.stream().filter(terminated).count() >= 2);
            }
            default -> {
                others.forEach(victim::disconnectFrom);
                await(
                        "the end of one side",
                        () -> terminated.test(victim) || others.stream().allMatch(terminated));
            }
        }
        await("the singleton", () -> singletonHost() != null);
        double seconds = singletonHost() == singletonHost ? 0 : (System.nanoTime() - begun) / 1e9;
        System.out.printf(
                "%s%s: the singleton was back after %.1f s%n",
                fault, victim == singletonHost ? " at home" : "", seconds);
        conductor.heal();
        await("all nodes", this::isHealthy);
        assertTrue(nodes.stream().anyMatch(terminated.negate()), "no node survived");
    }
}
