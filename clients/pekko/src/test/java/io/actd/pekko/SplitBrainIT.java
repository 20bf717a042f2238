package io.actd.pekko;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.TestSize;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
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
 * back. The nodes are processes if one is to be killed. {@code -Dfaults.scale=8} runs each fault eight times.
 */
@ActdTest(members = 3)
@Tag("slow")
class SplitBrainIT {
    /** {@link LeaseIT} also tests a killed leader of the store, and {@code AuctionServiceIT} a killed node. */
    private static final List<Fault> FAULTS =
            TestSize.of(List.of(Fault.SPLIT_AND_PAUSED_MEMBER, Fault.ONE_BROKEN_LINK), List.of(Fault.values()));

    private static final int ROUNDS = FAULTS.size() * Integer.getInteger("faults.scale", 1);
    private static final long SEED = Long.getLong("faults.seed", 1);
    private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(2);

    /** The time in which a node had the singleton, in nanoseconds. */
    private record SingletonPeriod(long from, long until) {}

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

    /** A {@link SplitBrainNode} with its output. The test object is the lock, and is notified of each change. */
    private abstract class Node {
        final List<String> output = new ArrayList<>();

        @Nullable
        String address;
        /** The addresses of the members that are up, as far as this node knows. */
        List<String> members = List.of();
        /** How often its actor system has terminated. */
        int terminations;
        /** The time at which it got the singleton; 0 if it does not have it. */
        long since;

        final void onLine(String line) {
            synchronized (SplitBrainIT.this) {
                output.add(line);
                if (!line.startsWith(SplitBrainNode.EVENT_PREFIX)) return;
                var words = line.split(" ", 4);
                long time = Long.parseLong(words[1]);
                switch (words[2]) {
                    case "up" -> address = words[3];
                    case "sees" -> members = List.of(words[3].split(" "));
                    case "down" -> {
                        address = null;
                        terminations++;
                    }
                    case "begins" -> since = time;
                    case "ends" -> onSingletonStopped(time);
                    default -> throw new IllegalStateException(line);
                }
                SplitBrainIT.this.notifyAll();
            }
        }

        final void onSingletonStopped(long time) {
            if (since != 0) periods.add(new SingletonPeriod(since, time));
            since = 0;
        }

        final void disconnectFrom(Node other) {
            disconnect(requireNonNull(other.address));
            other.disconnect(requireNonNull(address));
        }

        abstract void disconnect(String from);

        /** Begins to end the node. */
        abstract void stop();

        abstract void awaitEnd() throws InterruptedException;
    }

    private final class LocalNode extends Node {
        private final SplitBrainNode node;
        private final Thread thread;

        LocalNode(String endpoints) {
            node = new SplitBrainNode(endpoints, this::onLine);
            thread = Thread.ofPlatform().start(node::run);
        }

        @Override
        void disconnect(String from) {
            node.disconnect(from);
        }

        @Override
        void stop() {
            node.stop();
        }

        @Override
        void awaitEnd() throws InterruptedException {
            thread.join();
        }
    }

    private final class ProcessNode extends Node {
        private final Process process;
        private final PrintStream stdin;
        private long killedAt;

        ProcessNode(String endpoints) throws IOException {
            process = new ProcessBuilder(
                            Path.of(System.getProperty("java.home"), "bin", "java")
                                    .toString(),
                            "-XX:TieredStopAtLevel=1",
                            "-XX:+UseSerialGC",
                            "-Xmx256m",
                            "-cp",
                            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                            SplitBrainNode.class.getName(),
                            endpoints)
                    .redirectErrorStream(true)
                    .start();
            stdin = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
            Thread.ofVirtual().start(this::read);
        }

        private void read() {
            try (var out =
                    new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
                out.lines().forEach(this::onLine);
            } catch (IOException | UncheckedIOException e) {
                // killed
            }
        }

        @Override
        void disconnect(String from) {
            stdin.println(from);
        }

        @Override
        void stop() {
            killedAt = System.nanoTime();
            process.destroyForcibly();
        }

        @Override
        void awaitEnd() throws InterruptedException {
            process.waitFor();
            synchronized (SplitBrainIT.this) {
                onSingletonStopped(killedAt);
            }
        }
    }

    private Node startNode(ActdCluster store) throws IOException {
        return FAULTS.contains(Fault.KILLED_NODE)
                ? new ProcessNode(store.endpoints())
                : new LocalNode(store.endpoints());
    }

    private synchronized void await(String what, BooleanSupplier condition) throws InterruptedException {
        long deadline = System.nanoTime() + AWAIT_TIMEOUT.toNanos();
        while (!condition.getAsBoolean()) {
            long left = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
            assertTrue(left > 0, () -> "timed out waiting for " + what + "\n" + String.join("\n", output()));
            wait(left);
        }
    }

    private List<String> output() {
        return nodes.stream()
                .flatMap(node -> node.output.stream().map(line -> nodes.indexOf(node) + ": " + line))
                .toList();
    }

    /**
     * Pekko detects the loss of a node that has only just joined seconds later than that of the others, and may then
     * down all nodes as unstable. So the gossip must have converged.
     */
    private synchronized boolean isHealthy() {
        return singletonHost() != null && nodes.stream().allMatch(this::isSeenByAll);
    }

    private boolean isSeenByAll(Node node) {
        return node.address != null && nodes.stream().allMatch(other -> other.members.contains(node.address));
    }

    private synchronized @Nullable Node singletonHost() {
        return nodes.stream().filter(node -> node.since != 0).findFirst().orElse(null);
    }

    @Test
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void partitionsAndKills_oneSideSurvivesWithOneSingleton(ActdCluster store) throws Exception {
        var random = new Random(SEED);
        try {
            for (int i = 0; i < 3; i++) nodes.add(startNode(store));
            await("the first cluster", this::isHealthy);
            for (int round = 0; round < ROUNDS; round++) {
                var fault = FAULTS.get(round % FAULTS.size());
                runRound(fault, nodes.get(random.nextInt(nodes.size())), store);
                assertNoOverlappingSingletons();
            }
        } finally {
            nodes.forEach(Node::stop);
            for (var node : nodes) node.awaitEnd();
        }
    }

    /** Checks that no two singletons overlapped; one that still runs counts as well. */
    private synchronized void assertNoOverlappingSingletons() {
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
    private void runRound(Fault fault, Node victim, ActdCluster store) throws Exception {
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
            case KILLED_NODE -> {
                victim.stop();
                victim.awaitEnd();
                nodes.remove(victim);
            }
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
        if (fault == Fault.KILLED_NODE) nodes.add(startNode(store));
        member.restart();
        await("all nodes", this::isHealthy);
        assertTrue(
                nodes.stream().filter(before::containsKey).anyMatch(terminated.negate()),
                () -> "no node survived\n" + String.join("\n", output()));
    }
}
