package io.actd.actors.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.peer.PeerProto.Health;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LeaderPolicyTest {
    private static Health.Builder well() {
        return Health.newBuilder().setSentNanos(1).setWalMillis(2).setLinkMillis(1);
    }

    /** The others have the IDs 2 and up, and the last one has been connected longest. */
    private static LeaderPolicy policy(Health.Builder own, Health.Builder... others) {
        return new LeaderPolicy(
                own.build(),
                IntStream.range(0, others.length)
                        .mapToObj(i -> new LeaderPolicy.Voter(i + 2L, others[i].build(), i, true))
                        .toList(),
                50);
    }

    private static String handover(Health.Builder own, Health.Builder... others) {
        return policy(own, others)
                .handover(0)
                .map(to -> to.to().id() + " " + to.reason())
                .orElse("none");
    }

    @Test
    void equalVoters_longestConnectedIsFirst() { // spec OP-62
        assertEquals(List.of(3L, 2L), policy(well(), well(), well()).successors());
    }

    @Test
    void votersWithFaults_comeLast() {
        assertEquals(
                List.of(2L, 3L, 4L, 5L),
                policy(well(), well(), well().setStarting(true), well().setWalMillis(300), well().setUnfit(true))
                        .successors());
    }

    @Test
    void leaderIsSlow_handsOverAndNamesTheCause() {
        assertEquals("3 SLOW_CPU", handover(well().setCpuMillis(200).setWalMillis(300), well(), well()));
        assertEquals("2 SLOW_WAL", handover(well().setWalMillis(200), well(), well().setWalMillis(200)));
        assertEquals("2 SLOW_STORE", handover(well().setStoreMillis(900), well(), well().setUnfit(true)));
        assertEquals("3 SLOW_LINKS", handover(well().setLinkMillis(180), well(), well()));
    }

    @Test
    void nobodyIsClearlyFaster_nothingMoves() {
        assertEquals("none", handover(well().setWalMillis(50), well()));
        assertEquals("none", handover(well().setCpuMillis(900), well().setCpuMillis(300)));
        assertEquals("none", handover(well().setCpuMillis(300), well().setWalMillis(300)));
        assertEquals("none", handover(well().setCpuMillis(300), well().setStarting(true), Health.newBuilder()));
    }

    @Test
    void transferHasFailed_anotherVoterIsTried() {
        assertEquals(
                2,
                policy(well().setCpuMillis(200), well(), well())
                        .handover(3)
                        .orElseThrow()
                        .to()
                        .id());
    }

    @Test
    void voterIsAlmostTooSlowToLead_isNotPreferred() {
        var policy = policy(well(), well().setWalMillis(50), well());
        assertTrue(policy.isSlow(2));
        assertFalse(policy.isSlow(3));
    }
}
