package io.actd.actors.bootstrap;

import static io.actd.actors.bootstrap.StartFixture.ELECTION_TIMEOUT;
import static io.actd.actors.bootstrap.StartFixture.member;
import static io.actd.actors.bootstrap.StartFixture.urls;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.bootstrap.StartProtocol.EndWarmUp;
import io.actd.actors.bootstrap.StartProtocol.PeersPolled;
import io.actd.actors.bootstrap.StartProtocol.Serve;
import io.actd.actors.bootstrap.StartProtocol.StartWarmUp;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.join.ClusterInfoRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Member 2 of three has restarted and caught up, and may warm up for ten seconds. */
class WarmUpRulesTest {
    private static final Incarnation INCARNATION = new Incarnation(9, 1_000, Map.of());
    private static final ClusterDescription CLUSTER = new ClusterDescription(
            7, "", List.of(member(1, "a"), member(2, "b"), member(3, "c")), INCARNATION, Map.of());

    private final StartFixture fixture = new StartFixture();
    private final StartFixture.Process two = fixture.start("b", urls("a"), (processId, now) -> {
        var mode = new ManualMode(CLUSTER.members(), false, 1, (one, other) -> false);
        var flags = new StartFlags("m2", "", urls("b"), ELECTION_TIMEOUT, Duration.ofSeconds(10), true, false, mode);
        return StartProtocol.restart(flags, processId, now, new WalMetadata(2, 7), INCARNATION);
    });

    @BeforeEach
    void catchUp() {
        fixture.respond("a", CLUSTER);
        two.step(new StartProtocol.Requested(ClusterInfoRequest.newBuilder()
                .setIncarnation(ClusterDescription.encode(INCARNATION))
                .setProcessId(77)
                .setAddressIsConfigured(true)
                .build()));
        follow(1);
        fixture.runSeconds(0.3);
    }

    private void follow(long leader) {
        two.member = new LocalMember(CLUSTER, Set.of(1L, 2L, 3L), leader, Set.of(1L, 3L), true, false, false);
        two.step(new StartProtocol.Tick());
    }

    private void serving(Long... peers) {
        two.step(new PeersPolled(Set.of(peers), Set.of()));
    }

    private void assertServes(int warmUps, String reason) {
        assertEquals(warmUps, two.all(StartWarmUp.class).size());
        assertEquals(reason, two.only(EndWarmUp.class).reason());
        two.only(Serve.class);
        assertEquals("", two.protocol.notReadyReason());
    }

    @Test
    void othersServe_warmsUpForTheDuration() {
        serving(1L, 3L);
        fixture.runSeconds(9);
        assertEquals(List.of(), two.all(Serve.class));
        assertEquals("the member is warming up", two.protocol.notReadyReason());
        fixture.runSeconds(2);
        assertServes(1, "its duration has passed");
    }

    @Test
    void wholeClusterRestarts_doesNotWait() {
        two.step(new PeersPolled(Set.of(), Set.of(3L)));
        assertServes(0, "no other voter serves clients");
    }

    @Test
    void otherFollowerConnectsLate_warmsUp() {
        two.step(new PeersPolled(Set.of(1L), Set.of(3L)));
        fixture.runSeconds(1);
        serving(1L, 3L);
        two.only(StartWarmUp.class);
    }

    @Test
    void otherFollowerIsDown_skipsTheWarmUp() {
        two.step(new PeersPolled(Set.of(1L), Set.of(3L)));
        fixture.runSeconds(4);
        assertServes(0, "the voters that serve clients are not a quorum");
    }

    @Test
    void voterFallsSilent_endsAtOnce() {
        serving(1L, 3L);
        two.step(new PeersPolled(Set.of(1L), Set.of(3L)));
        assertServes(1, "the voters that serve clients are not a quorum");
    }

    @Test
    void elected_endsAtOnce() {
        serving(1L, 3L);
        follow(2);
        assertServes(1, "this member is the leader");
    }

    @Test
    void warmUpFails_endsAtOnce() {
        serving(1L, 3L);
        two.step(new StartProtocol.WarmUpFailed("no space"));
        assertServes(1, "no space");
    }
}
