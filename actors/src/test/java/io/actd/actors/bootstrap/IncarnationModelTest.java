package io.actd.actors.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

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
 * Checks the incarnation rules (ADR 8) in random walks. Host 0 bootstrapped a single-member cluster, which then grew.
 * Hosts crash, hang and lose their disks, and backups are restored onto single hosts. Raft is reduced to "an
 * incarnation accepts writes while a majority of its members runs"; {@link DuplicateBootstrapDetector} and
 * {@link PeerIncarnations} are the real classes.
 */
class IncarnationModelTest {
    private static final int WALKS = 2_000;
    private static final int STEPS = 300;
    private static final long CLUSTER_ID = 7;

    private enum Rule {
        SECOND_BOOTSTRAP,
        KEEP_WRITES,
        PEER_INCARNATIONS
    }

    private enum Violation {
        TWO_INCARNATIONS_SERVE,
        WRITES_DISCARDED,
        JOINED_DESPITE_ANOTHER_INCARNATION
    }

    @Test
    void allRules_nothingIsViolated() {
        assertEquals(Set.of(), violations(null));
    }

    @Test
    void eachRuleLeftOut_causesItsViolation() {
        assertEquals(Set.of(Violation.TWO_INCARNATIONS_SERVE), violations(Rule.SECOND_BOOTSTRAP));
        assertEquals(Set.of(Violation.WRITES_DISCARDED), violations(Rule.KEEP_WRITES));
        assertEquals(Set.of(Violation.JOINED_DESPITE_ANOTHER_INCARNATION), violations(Rule.PEER_INCARNATIONS));
    }

    private static Set<Violation> violations(@Nullable Rule without) {
        var violations = new HashSet<Violation>();
        for (int seed = 0; seed < WALKS; seed++) new Walk(seed, without, violations).run();
        return violations;
    }

    private static final class Cluster {
        final Incarnation incarnation;
        final int size;
        boolean written;

        Cluster(Incarnation incarnation, int size) {
            this.incarnation = incarnation;
            this.size = size;
        }
    }

    private static final class Host {
        final String url;
        /** The incarnation on its disk; null if the disk is empty. */
        @Nullable
        Cluster cluster;

        boolean running = true;
        boolean hung;
        boolean superseded;
        long startedSeconds;
        PeerIncarnations peers = new PeerIncarnations(List::of);

        Host(int number, Cluster cluster) {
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
        private final Set<Violation> violations;
        private final List<Host> hosts = new ArrayList<>();
        private final Host first;
        private long nowSeconds;

        Walk(int seed, @Nullable Rule without, Set<Violation> violations) {
            this.random = new Random(seed);
            this.without = without;
            this.violations = violations;
            var original = new Cluster(new Incarnation(-1, 0, Map.of(0L, -1L)), seed % 2 == 0 ? 3 : 5);
            for (int i = 0; i < original.size; i++) hosts.add(new Host(i, original));
            this.first = hosts.getFirst();
        }

        void run() {
            for (int i = 0; i < STEPS; i++) step(any(), any());
            hosts.forEach(this::start);
            hosts.forEach(host -> host.hung = false);
            hosts.forEach(this::contactFirst);
            long serving = hosts.stream()
                    .map(host -> host.cluster)
                    .filter(this::hasLeader)
                    .distinct()
                    .count();
            if (serving > 1) violations.add(Violation.TWO_INCARNATIONS_SERVE);
        }

        private Host any() {
            return hosts.get(random.nextInt(hosts.size()));
        }

        private void step(Host a, Host b) {
            nowSeconds += 1 + random.nextInt(20);
            switch (random.nextInt(40)) {
                case 0 -> a.running = false;
                case 1 -> a.hung = true;
                case 2 -> replaceDisk(a, null);
                case 3 -> {
                    if (random.nextInt(4) == 0) {
                        replaceDisk(a, new Cluster(Incarnation.forced(nowSeconds, nowSeconds * 1000), hosts.size()));
                    }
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

        private void replaceDisk(Host host, @Nullable Cluster content) {
            host.running = false;
            host.superseded = false;
            host.cluster = content;
        }

        private void start(Host host) {
            if (host.running) return;
            host.running = true;
            host.hung = false;
            host.startedSeconds = nowSeconds;
            forgetPeers(host);
            if (host == first && host.cluster == null) {
                host.cluster =
                        new Cluster(new Incarnation(-1 - nowSeconds, nowSeconds * 1000, Map.of(0L, nowSeconds)), 1);
            }
        }

        private void forgetPeers(Host host) {
            host.peers = new PeerIncarnations(
                    () -> hosts.stream().filter(m -> m != host).map(m -> m.url).toList());
        }

        private boolean hasLeader(@Nullable Cluster cluster) {
            return cluster != null
                    && 2
                                    * hosts.stream()
                                            .filter(m -> m.cluster == cluster && m.responds())
                                            .count()
                            > cluster.size;
        }

        private void contactFirst(Host sender) {
            var own = first.cluster;
            var other = sender.cluster;
            if (without == Rule.SECOND_BOOTSTRAP || own == null || other == null) return;
            if (!first.responds() || !sender.responds()) return;
            var members = IntStream.range(0, other.size)
                    .mapToObj(i -> Member.newBuilder()
                            .setID(i)
                            .addPeerURLs(hosts.get(i).url)
                            .addClientURLs("published")
                            .build())
                    .toList();
            var response = new ClusterDescription(CLUSTER_ID, "", members, other.incarnation, Map.of())
                    .toResponse()
                    .setMemberId(hosts.indexOf(sender))
                    .setHasLeader(hasLeader(other))
                    .setUptimeSeconds(nowSeconds - sender.startedSeconds)
                    .build();
            var voters = own.size == 1 ? Set.of(0L) : Set.of(0L, 1L, 2L);
            var age = Duration.ofMillis(nowSeconds * 1000 - own.incarnation.sinceMillis());
            var evidence = new DuplicateBootstrapDetector(
                            CLUSTER_ID, own.incarnation, 1, voters, Set.of(first.url), age)
                    .evidence(response, false);
            if (evidence == DuplicateBootstrapDetector.Evidence.NONE) return;
            if (own.written && without != Rule.KEEP_WRITES) {
                first.superseded = evidence == DuplicateBootstrapDetector.Evidence.LIVE_CLUSTER;
                return;
            }
            if (own.written) violations.add(Violation.WRITES_DISCARDED);
            first.cluster = null;
            first.startedSeconds = nowSeconds;
            forgetPeers(first);
        }

        private void request(Host empty, Host peer) {
            if (empty == peer || empty.cluster != null || !empty.responds()) return;
            if (!peer.running || peer.superseded) {
                empty.peers.onUnreachable(peer.url);
                return;
            }
            empty.peers.onConnected(peer.url);
            if (peer.hung) {
                if (random.nextBoolean()) empty.peers.onTimeout(peer.url);
                return;
            }
            var offered = peer.cluster;
            empty.peers.onResponse(peer.url, offered == null ? 0 : offered.incarnation.id());
            if (offered == null || offered.size == 1) return;
            if (without != Rule.PEER_INCARNATIONS
                    && !empty.peers.mayJoin(offered.incarnation.id(), hasLeader(offered))) {
                return;
            }
            if (hosts.stream().anyMatch(other -> wasOverlooked(other, empty, offered))) {
                violations.add(Violation.JOINED_DESPITE_ANOTHER_INCARNATION);
            }
            empty.cluster = offered;
            empty.startedSeconds = nowSeconds;
        }

        /** Whether a peer has accepted connections with another incarnation ever since the empty host started. */
        private boolean wasOverlooked(Host peer, Host empty, Cluster joined) {
            boolean listened = peer.running && !peer.superseded && peer.startedSeconds < empty.startedSeconds;
            return listened && peer.cluster != null && peer.cluster != joined && !hasLeader(joined);
        }
    }
}
