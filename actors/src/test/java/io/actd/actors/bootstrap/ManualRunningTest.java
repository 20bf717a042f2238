package io.actd.actors.bootstrap;

import static io.actd.actors.bootstrap.StartFixture.member;
import static io.actd.actors.bootstrap.StartFixture.urls;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.bootstrap.StartFixture.Process;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.persistence.identity.Incarnation;
import java.util.List;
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
