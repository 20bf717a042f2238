package io.actd.actors.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.api.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Plays the rules about histories (ADR 8) in random walks. Machine 0 bootstrapped a cluster alone, which then grew. Machines crash,
 * hang and lose their disks, and backups are restored onto single machines. Raft is reduced to "a history takes writes while a
 * majority of its members runs"; {@link DuplicateBootstrapDetector} and {@link PeerIncarnations} are the real classes.
 */
class IncarnationModelTest {
    private static final int WALKS = 2_000;
    private static final int STEPS = 300;
    private static final long CLUSTER_ID = 7;

    private enum Rule {
        SECOND_BOOTSTRAP,
        KEEP_WRITES,
        PEER_HISTORIES
    }

    private enum Violation {
        TWO_HISTORIES_SERVE,
        WRITES_DISCARDED,
        JOINED_DESPITE_ANOTHER_HISTORY
    }

    @Test
    void allRules_nothingIsViolated() {
        assertEquals(Set.of(), violations(null));
    }

    @Test
    void eachRuleLeftOut_causesItsViolation() {
        assertEquals(Set.of(Violation.TWO_HISTORIES_SERVE), violations(Rule.SECOND_BOOTSTRAP));
        assertEquals(Set.of(Violation.WRITES_DISCARDED), violations(Rule.KEEP_WRITES));
        assertEquals(Set.of(Violation.JOINED_DESPITE_ANOTHER_HISTORY), violations(Rule.PEER_HISTORIES));
    }

    private static Set<Violation> violations(@Nullable Rule without) {
        var found = new HashSet<Violation>();
        for (int seed = 0; seed < WALKS; seed++) new Walk(seed, without, found).run();
        return found;
    }

    private static final class Cluster {
        final Incarnation history;
        final int size;
        boolean written;

        Cluster(Incarnation history, int size) {
            this.history = history;
            this.size = size;
        }
    }

    private static final class Machine {
        final String url;
        /** The history on its disk; null if the disk is empty. */
        @Nullable
        Cluster cluster;

        boolean running = true;
        boolean hung;
        boolean superseded;
        long startedSeconds;
        PeerIncarnations peers = new PeerIncarnations(List.of());

        Machine(int number, Cluster cluster) {
            this.url = "http://m" + number + ":2380";
            this.cluster = cluster;
        }

        boolean responds() {
            return running && !hung && !superseded;
        }
    }

    private static final class Walk {
        private final Random random;
        private final @Nullable Rule without;
        private final Set<Violation> found;
        private final List<Machine> machines = new ArrayList<>();
        private final Machine first;
        private long nowSeconds;

        Walk(int seed, @Nullable Rule without, Set<Violation> found) {
            this.random = new Random(seed);
            this.without = without;
            this.found = found;
            var original = new Cluster(Incarnation.bootstrapped(Map.of(0L, -1L), 0), seed % 2 == 0 ? 3 : 5);
            for (int i = 0; i < original.size; i++) machines.add(new Machine(i, original));
            this.first = machines.getFirst();
        }

        void run() {
            for (int i = 0; i < STEPS; i++) step(any(), any());
            machines.forEach(this::start);
            machines.forEach(machine -> machine.hung = false);
            machines.forEach(this::contactFirst);
            long serving = machines.stream()
                    .map(machine -> machine.cluster)
                    .filter(this::hasLeader)
                    .distinct()
                    .count();
            if (serving > 1) found.add(Violation.TWO_HISTORIES_SERVE);
        }

        private Machine any() {
            return machines.get(random.nextInt(machines.size()));
        }

        private void step(Machine a, Machine b) {
            nowSeconds += 1 + random.nextInt(20);
            switch (random.nextInt(40)) {
                case 0 -> a.running = false;
                case 1 -> a.hung = true;
                case 2 -> replaceDisk(a, null);
                case 3 -> {
                    if (random.nextInt(4) == 0)
                        replaceDisk(a, new Cluster(Incarnation.forced(nowSeconds, nowSeconds * 1000), machines.size()));
                }
                case 4, 5, 6, 7 -> start(a);
                case 8, 9 -> a.hung = false;
                case 10, 11 -> {
                    if (a.cluster != null && hasLeader(a.cluster)) a.cluster.written = true;
                }
                case 12, 13, 14 -> contactFirst(a);
                default -> request(a, b);
            }
        }

        private void replaceDisk(Machine machine, @Nullable Cluster content) {
            machine.running = false;
            machine.superseded = false;
            machine.cluster = content;
        }

        private void start(Machine machine) {
            if (machine.running) return;
            machine.running = true;
            machine.hung = false;
            machine.startedSeconds = nowSeconds;
            forgetPeers(machine);
            if (machine == first && machine.cluster == null) {
                machine.cluster = new Cluster(Incarnation.bootstrapped(Map.of(0L, nowSeconds), nowSeconds * 1000), 1);
            }
        }

        private void forgetPeers(Machine machine) {
            machine.peers = new PeerIncarnations(
                    machines.stream().filter(m -> m != machine).map(m -> m.url).toList());
        }

        private boolean hasLeader(@Nullable Cluster cluster) {
            return cluster != null
                    && 2
                                    * machines.stream()
                                            .filter(m -> m.cluster == cluster && m.responds())
                                            .count()
                            > cluster.size;
        }

        private void contactFirst(Machine sender) {
            var own = first.cluster;
            var other = sender.cluster;
            if (without == Rule.SECOND_BOOTSTRAP || own == null || other == null) return;
            if (!first.responds() || !sender.responds()) return;
            var members = IntStream.range(0, other.size)
                    .mapToObj(i -> Member.newBuilder()
                            .setID(i)
                            .addPeerURLs(machines.get(i).url)
                            .addClientURLs("published")
                            .build())
                    .toList();
            var response = new Described(
                    new ClusterDescription(CLUSTER_ID, "", members, other.history, Map.of()),
                    false,
                    false,
                    hasLeader(other),
                    nowSeconds - sender.startedSeconds);
            var voters = own.size == 1 ? Set.of(0L) : Set.of(0L, 1L, 2L);
            var age = Duration.ofMillis(nowSeconds * 1000 - own.history.sinceMillis());
            var evidence = new DuplicateBootstrapDetector(CLUSTER_ID, own.history, 1, voters, Set.of(first.url), age)
                    .evidence(response);
            if (evidence == DuplicateBootstrapDetector.Evidence.NONE) return;
            if (own.written && without != Rule.KEEP_WRITES) {
                first.superseded = evidence == DuplicateBootstrapDetector.Evidence.LIVE_CLUSTER;
                return;
            }
            if (own.written) found.add(Violation.WRITES_DISCARDED);
            first.cluster = null;
            first.startedSeconds = nowSeconds;
            forgetPeers(first);
        }

        private void request(Machine empty, Machine peer) {
            if (empty == peer || empty.cluster != null || !empty.responds()) return;
            if (!peer.running || peer.superseded) {
                empty.peers.unreachable(peer.url, "refused");
                return;
            }
            empty.peers.connected(peer.url);
            if (peer.hung) {
                if (random.nextBoolean()) empty.peers.timedOut(peer.url, "timeout");
                return;
            }
            var offered = peer.cluster;
            empty.peers.responded(peer.url, offered == null ? 0 : offered.history.id());
            if (offered == null || offered.size == 1) return;
            if (without != Rule.PEER_HISTORIES && !empty.peers.mayJoin(offered.history.id(), hasLeader(offered)))
                return;
            if (machines.stream().anyMatch(other -> wasOverlooked(other, empty, offered))) {
                found.add(Violation.JOINED_DESPITE_ANOTHER_HISTORY);
            }
            empty.cluster = offered;
            empty.startedSeconds = nowSeconds;
        }

        /** Whether a peer has accepted connections with another history ever since the empty machine started. */
        private boolean wasOverlooked(Machine peer, Machine empty, Cluster joined) {
            boolean listened = peer.running && !peer.superseded && peer.startedSeconds < empty.startedSeconds;
            return listened && peer.cluster != null && peer.cluster != joined && !hasLeader(joined);
        }
    }
}
