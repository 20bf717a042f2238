package io.actd.actors.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.actd.actors.api.MemberChange;
import io.actd.actors.api.PeerConnections;
import io.actd.actors.member.ManualClock;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Member;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Spec M-7, OP-55, OP-56: one test for each row of the table. This member is number 1. */
class ReconfigurationChecksTest {
    private final ManualClock clock = ManualClock.nearOverflow();
    private final PeerConnections connections = new PeerConnections(clock, Duration.ofSeconds(2));
    private final ReconfigurationChecks checks = new ReconfigurationChecks(1, connections);
    private final List<Member> members = new ArrayList<>();

    private void member(long id, String name, boolean learner) {
        members.add(Member.newBuilder()
                .setID(id)
                .setName(name)
                .setIsLearner(learner)
                .build());
    }

    private void voters(int started, int all) {
        for (long id = 1; id <= all; id++) member(id, id <= started ? "m" + id : "", false);
    }

    private void connectedForLong(long... peers) {
        for (int i = 0; i <= 5; i++) {
            for (long peer : peers) connections.recordMessage(peer);
            clock.advance(Duration.ofSeconds(1));
        }
    }

    private @Nullable EtcdError add(boolean learner) {
        var change = new MemberChange.Add(
                Member.newBuilder().setID(9).setIsLearner(learner).build());
        return checks.check(change, members);
    }

    private @Nullable EtcdError remove(long id) {
        return checks.check(new MemberChange.Remove(id), members);
    }

    @Test
    void singleVoter_allowsAddButNotRemove() {
        voters(1, 1);
        assertNull(add(false));
        assertNull(add(true));
        assertEquals(EtcdError.NOT_ENOUGH_STARTED, remove(1));
    }

    @Test
    void tooFewStarted_rejectsVoterButAllowsLearner() {
        voters(2, 3);
        connectedForLong(2, 3);
        assertEquals(EtcdError.NOT_ENOUGH_STARTED, add(false));
        assertNull(add(true));
    }

    @Test
    void peerConnectedTooBriefly_rejectsAdd() {
        voters(3, 3);
        connectedForLong(2);
        connections.recordMessage(3);
        assertEquals(EtcdError.UNHEALTHY, add(false));
        assertEquals(EtcdError.UNHEALTHY, add(true));
        connectedForLong(2, 3);
        assertNull(add(false));
    }

    @Test
    void peersReconnected_areNotHealthyYet() {
        voters(3, 3);
        connectedForLong(2, 3);
        clock.advance(Duration.ofSeconds(3));
        connections.recordMessage(2);
        connections.recordMessage(3);
        assertEquals(EtcdError.UNHEALTHY, add(true));
    }

    @Test
    void oneVoterDown_onlyThatOneMayBeRemoved() {
        voters(3, 3);
        connectedForLong(2);
        assertNull(remove(3));
        assertEquals(EtcdError.UNHEALTHY, remove(2));
        assertEquals(EtcdError.UNHEALTHY, remove(1));
        connectedForLong(2, 3);
        assertNull(remove(2));
        assertNull(remove(1));
    }

    @Test
    void removalLeavesTooFewStarted_isRejected() {
        voters(2, 3);
        connectedForLong(2, 3);
        assertEquals(EtcdError.NOT_ENOUGH_STARTED, remove(2));
        assertNull(remove(3)); // the remaining two are started
    }

    @Test
    void tooFewStarted_learnerMayBeRemovedButNotPromoted() {
        voters(1, 3);
        member(4, "", true);
        assertNull(remove(4));
        assertEquals(EtcdError.NOT_ENOUGH_STARTED, checks.check(new MemberChange.Promote(4), members));
        members.clear();
        voters(2, 3);
        assertNull(checks.check(new MemberChange.Promote(4), members));
    }
}
