package io.actd.extensions.managed.tool;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.extensions.api.tool.Table;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MemberStatus;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipSettings;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterReportTest {
    private final ClusterStatusResponse.Builder status = ClusterStatusResponse.newBuilder()
            .setHeader(ResponseHeader.newBuilder().setMemberId(1))
            .setLeader(1);

    private MemberStatus.Builder down(int id, boolean learner) {
        return status.addMembersBuilder()
                .setMember(Member.newBuilder().setID(id).setName("m" + id).setIsLearner(learner));
    }

    private MemberStatus.Builder up(int id, boolean learner) {
        return down(id, learner).setReachable(true).setVersion("1.0.0").setAppliedIndex(10);
    }

    private ManagedMembership.Builder managed() {
        return status.getManagedBuilder()
                .setSettings(MembershipSettings.newBuilder()
                        .setVoters(3)
                        .setVoterGraceMillis(1000)
                        .setReplicaGraceMillis(2000));
    }

    private ClusterReport report() {
        return new ClusterReport(status.build(), 1);
    }

    private List<String> lines() {
        return report().text(Table::toPlainString).lines().toList();
    }

    @Test
    void membersInEveryCondition_areListedByName() {
        managed().addDrained("m3");
        down(10, true).setZone("b").setPekkoState("Absent");
        up(1, false).setZone("a").setPekkoState("Up");
        up(2, false).setAppliedIndex(7).setStarting(true);
        up(3, false).setStopping(true);
        up(4, true).setProblem("its disk is full");
        down(5, true).setReachable(true);

        assertEquals("""
                Degraded: m1 leads, 3 of 3 voters are reachable, and none may fail. 2 of 3 replicas are reachable.
                Membership is managed: 3 voters, voter grace period 1s, replica grace period 2s.
                Drained names: m3

                NAME  ROLE     ZONE  HEALTH              LAG  VERSION  PEKKO   ID
                m1    leader   a     healthy             0    1.0.0    Up      1
                m2    voter    -     starting            3    1.0.0    -       2
                m3    voter    -     stopping, draining  0    1.0.0    -       3
                m4    replica  -     its disk is full    0    1.0.0    -       4
                m5    replica  -     not responding      -    -        -       5
                m10   replica  b     unreachable         -    -        Absent  a
                """, report().text(Table::toPlainString));
    }

    @Test
    void replicas_doNotCountTowardsTheQuorum() {
        managed();
        up(1, false);
        down(2, false);
        down(3, false);
        up(4, true);
        up(5, true);

        assertFalse(report().isAvailable());
        assertEquals("No quorum: 1 of 3 voters are reachable from m1, and a leader needs 2.", lines().getFirst());
    }

    @Test
    void manualClusterWithAnUnstartedVoter_hasAQuorum() {
        up(1, false);
        down(2, false).getMemberBuilder().clearName();
        up(3, true);

        assertTrue(report().isAvailable());
        assertEquals("Membership is manual.", lines().get(1));
        assertTrue(lines().getLast().startsWith("m3    learner"), lines()::toString);
    }

    @Test
    void json_namesTheLatestChanges() {
        up(1, false);
        down(2, true);
        managed()
                .addEvents(MembershipEvent.newBuilder().setReason("older"))
                .addEvents(MembershipEvent.newBuilder().setReason("newer"));

        var json = report().json().toString().replace('"', '\'');
        assertTrue(json.contains("'role':'replica','zone':'','health':'unreachable','lag':null"), json);
        assertTrue(json.endsWith("'changes':[{'reason':'newer','action':'configure','cause':'operator'}]}"), json);
    }
}
