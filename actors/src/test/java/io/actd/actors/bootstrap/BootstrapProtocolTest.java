package io.actd.actors.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.join.BootstrappingMember;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Members without a WAL bootstrap one cluster, even if disks and messages are lost meanwhile (ADR 8). */
class BootstrapProtocolTest {
    private static final long CLUSTER = 7;
    private static final Set<Long> ALL = Set.of(1L, 2L, 3L);

    private static BootstrapProtocol member(long id, long disk) {
        return new BootstrapProtocol(CLUSTER, id, disk, ALL);
    }

    private static BootstrappingMember response(long id, long disk, Map<Long, Long> proposal) {
        return BootstrappingMember.newBuilder()
                .setClusterId(CLUSTER)
                .setMemberId(id)
                .setDisk(disk)
                .putAllProposal(proposal)
                .build();
    }

    private static void ask(BootstrapProtocol asking, BootstrapProtocol asked) {
        asking.onResponse(asking.round(), asked.response());
    }

    @Test
    void singleMember_bootstrapsAtOnce() {
        assertTrue(new BootstrapProtocol(CLUSTER, 1, 11, Set.of(1L)).isBootstrapped());
    }

    @Test
    void twoOfThree_doNotBootstrap() {
        var one = member(1, 11);
        var two = member(2, 12);
        for (int i = 0; i < 5; i++) {
            ask(one, two);
            ask(two, one);
        }
        assertFalse(one.isBootstrapped());
    }

    @Test
    void allThree_bootstrapTheSameIncarnation() {
        var members = List.of(member(1, 11), member(2, 12), member(3, 13));
        for (int i = 0; i < 3; i++) {
            for (var asking : members) {
                for (var other : members) {
                    if (asking != other) ask(asking, other);
                }
            }
        }
        for (var member : members) {
            assertTrue(member.isBootstrapped());
            assertEquals(Map.of(1L, 11L, 2L, 12L, 3L, 13L), member.response().getProposalMap());
        }
    }

    @Test
    void responseFromEarlierRound_isIgnored() {
        var one = member(1, 11);
        int early = one.round();
        one.onResponse(early, response(2, 12, Map.of()));
        one.onResponse(early, response(3, 13, Map.of()));
        var all = Map.of(1L, 11L, 2L, 12L, 3L, 13L);
        one.onResponse(early, response(2, 12, all));
        one.onResponse(early, response(3, 13, all));
        assertFalse(one.isBootstrapped());
    }

    /**
     * A member persists the incarnation that it bootstrapped. While one member still has it, no other is bootstrapped.
     */
    @Test
    void diskLossesAndCrashes_bootstrapOneIncarnation() {
        int bootstrapped = 0;
        for (int seed = 0; seed < 2_000; seed++) bootstrapped += play(new SplittableRandom(seed));
        assertTrue(bootstrapped > 1_000, "bootstrapped " + bootstrapped);
    }

    private record InFlightResponse(BootstrapProtocol asking, int round, BootstrappingMember response) {}

    /**
     * Plays one random run; returns 1 if an incarnation was bootstrapped. A restarted host is a new object, on the old
     * disk or a new one, so messages to its previous process are lost.
     */
    private static int play(SplittableRandom random) {
        var hosts = new BootstrapProtocol[3];
        var disks = new long[3];
        long lastDisk = 10;
        var written = new HashMap<Integer, Map<Long, Long>>();
        var inFlight = new ArrayList<InFlightResponse>();
        for (int i = 0; i < 3; i++) hosts[i] = member(i + 1, disks[i] = ++lastDisk);
        for (int step = 0; step < 150; step++) {
            int i = random.nextInt(3);
            int j = random.nextInt(3);
            int what = random.nextInt(60);
            if (what == 0 && written.size() != 1) { // restarts with a new disk
                written.remove(i);
                hosts[i] = member(i + 1, disks[i] = ++lastDisk);
            } else if (what == 1 && !written.containsKey(i)) { // restarts with the same disk
                hosts[i] = member(i + 1, disks[i]);
            } else if (what < 30 && i != j && !written.containsKey(i)) {
                // A member that finds its disk among those of a running cluster takes over that incarnation.
                if (!written.containsKey(j)) {
                    inFlight.add(new InFlightResponse(hosts[i], hosts[i].round(), hosts[j].response()));
                } else if (written.get(j).get(i + 1L) == disks[i]) {
                    written.put(i, written.get(j));
                }
            } else if (!inFlight.isEmpty()) {
                var delivery = inFlight.remove(random.nextInt(inFlight.size()));
                delivery.asking.onResponse(delivery.round, delivery.response);
            }
            for (int k = 0; k < 3; k++) {
                if (hosts[k].isBootstrapped() && random.nextInt(3) == 0) {
                    written.put(k, hosts[k].response().getProposalMap());
                }
            }
            assertTrue(Set.copyOf(written.values()).size() <= 1, written::toString);
        }
        return written.isEmpty() ? 0 : 1;
    }
}
