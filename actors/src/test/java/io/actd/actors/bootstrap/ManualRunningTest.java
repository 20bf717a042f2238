package io.actd.actors.bootstrap;

import static io.actd.actors.bootstrap.StartFixture.member;
import static io.actd.actors.bootstrap.StartFixture.urls;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.bootstrap.MembershipMode.LocalMember;
import io.actd.actors.bootstrap.StartFixture.Process;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.persistence.identity.Incarnation;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ManualRunningTest extends RunningContract {
    @Override
    protected MembershipMode mode(String name, String peerUrl) {
        return new ManualMode(List.of(), false, 1, (one, other) -> false);
    }

    @Test
    void movedWithManualMembership_isReadyOnceTheOperatorHasRecordedIt() {
        var one = start(1, "a", "a");
        var two = start(2, "y", "y");
        elect(one, two);
        assertEquals(Set.of(), changes(two));
        assertTrue(two.protocol.notReadyReason().contains("actdctl member update"));

        members = List.of(member(1, "a"), member(2, "y"), member(3, "c"));
        elect(one, two);
        assertEquals("", two.protocol.notReadyReason());
    }

    @Test
    void peersHaveNotStartedYet_warningAdvisesToStartThemAndNoRecovery() {
        var one = start(1, "a", "a");
        fixture.runSeconds(11);
        var warning = one.only(StartProtocol.Warn.class).message();
        assertTrue(warning.contains("start the other members"), warning);
        assertFalse(warning.contains("--force-new-cluster"), warning);
    }

    @Test
    void healthyClusterWithManualMembership_sendsNoRequests() {
        var all = new Process[] {start(1, "a", "a"), start(2, "b", "b"), start(3, "c", "c")};
        elect(all);
        for (var process : all) process.effects.clear();
        fixture.runSeconds(30);
        for (var process : all) assertEquals(List.of(), process.effects);
    }

    @Test
    void justBootstrappedAlone_servesAfterOneElectionTimeout() {
        var alone = bootstrapAlone("a");
        fixture.runSeconds(0.9);
        assertEquals(List.of(), alone.all(StartProtocol.Serve.class));
        fixture.runSeconds(0.2);
        alone.only(StartProtocol.Serve.class);
    }

    @Test
    void justBootstrappedAloneOnLoopback_servesAtOnce() {
        var alone = bootstrapAlone("127.0.0.1:2380");
        fixture.runSeconds(0.1);
        alone.only(StartProtocol.Serve.class);
    }

    @Test
    void existingClusterMakesContactSoonAfterABootstrap_noClientSeesTheEmptyStore() {
        members = List.of(member(1, "a"), member(2, "b"));
        fixture.respond("b", cluster(INCARNATION));
        var alone = bootstrapAlone("a");
        fixture.runSeconds(0.5);
        alone.step(new StartProtocol.Contacted(urls("b")));
        fixture.runSeconds(0.1);
        alone.only(StartProtocol.Supersede.class);
        assertEquals(List.of(), alone.all(StartProtocol.Serve.class));
    }

    /** Starts the sole member of a cluster that is bootstrapped at this moment, and lets it lead. */
    private Process bootstrapAlone(String address) {
        var process = start(1, address, address);
        members = List.of(member(1, address));
        var incarnation = new Incarnation(10, fixture.epochMillis(), Map.of(1L, 21L));
        process.member = new LocalMember(cluster(incarnation), Set.of(1L), 1, Set.of(), true, false, false);
        return process;
    }

    @Test
    void removedWhileItWasDown_stopsAsRemovedOrReplaced() { // spec OP-58
        var peer = fixture.respond("a", cluster(INCARNATION)).setRemoved(true);
        var replaced = start(2, "b", "b");
        fixture.runSeconds(1);
        assertEquals(Stop.Cause.REPLACED, replaced.only(Stop.class).cause());

        peer.removeMembers(1);
        var removed = start(2, "b", "b");
        fixture.runSeconds(1);
        assertEquals(Stop.Cause.REMOVED, removed.only(Stop.class).cause());

        members = peer.getMembersList();
        var atAnotherMembersUrl = start(2, "c", "c");
        fixture.runSeconds(1);
        assertEquals(Stop.Cause.REMOVED, atAnotherMembersUrl.only(Stop.class).cause());
    }

    @Test
    void copyThatWasForcedIntoANewClusterMakesContact_doesNotRemoveThisMember() {
        members = List.of(member(3, "z"));
        fixture.respond("z", cluster(Incarnation.forced(5, 2_000))).setRemoved(true);
        members = List.of(member(1, "a"), member(2, "b"), member(3, "c"));
        var two = start(2, "b", "b");
        two.step(new StartProtocol.Contacted(urls("z")));
        fixture.runSeconds(1);
        assertEquals(List.of(), two.all(Stop.class));
    }
}
