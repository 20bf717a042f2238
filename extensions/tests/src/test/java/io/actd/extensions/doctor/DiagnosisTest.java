package io.actd.extensions.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.api.MemberEvent.TransferReason;
import io.actd.extensions.timeline.Observation;
import io.actd.extensions.timetravel.MassDelete;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.extension.ClusterEvent;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.Finding;
import io.actd.protocol.extension.HistoryPosition;
import io.actd.protocol.extension.MetricSample;
import io.actd.protocol.peer.PeerProto.MemberReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DiagnosisTest {
    private static final long DAY = Duration.ofDays(1).toMillis();

    private final ClusterStatusResponse.Builder status =
            ClusterStatusResponse.newBuilder().setLeader(1);
    private final MemberReport.Builder leader = MemberReport.newBuilder()
            .setPosition(HistoryPosition.getDefaultInstance())
            .setUptimeSeconds(60);
    private final MemberReport healthy = leader.build();
    private final Map<Long, Observation> seen = new HashMap<>();
    private final List<ClusterEvent> events = new ArrayList<>();

    private final List<MassDelete> deletes = new ArrayList<>();

    DiagnosisTest() {
        for (long id = 1; id <= 3; id++) {
            status.addMembersBuilder()
                    .setReachable(true)
                    .setVersion("1")
                    .getMemberBuilder()
                    .setID(id)
                    .setName("m" + id);
            seen.put(id, new Observation(healthy, 0, 0));
        }
    }

    private List<Finding> findings(boolean root) {
        seen.put(1L, new Observation(leader.build(), 0, 0));
        return new Diagnosis(status.build(), seen, events, deletes, 0, Duration.ofSeconds(1), root).findings();
    }

    private void expect(String... checks) {
        assertEquals(
                List.of(checks), findings(true).stream().map(Finding::getCheck).toList());
    }

    @Test
    void olderMember_causesNoFinding() {
        seen.put(2L, Observation.NONE);
        expect();
    }

    @Test
    void damage_isCriticalOnlyWithoutACopyAndIsReportedAfterItsRepair() {
        leader.getResourcesBuilder().setDamagedRecords(2);
        expect("damaged-records");
        assertFalse(findings(true).get(0).getCritical());
        leader.getResourcesBuilder().setLostRecords(1);
        assertTrue(findings(true).get(0).getCritical());
        leader.clearResources();
        events.add(ClusterEvent.newBuilder()
                .setKind(ClusterEvent.Kind.REPAIR)
                .setSummary("m1 repaired 2 damaged records from m2")
                .build());
        expect("recent-damage");
    }

    @Test
    void managedReplicaIsStopped_adviceAllowsForAScaleDown() {
        status.getManagedBuilder().getSettingsBuilder().setVoters(3);
        status.addMembersBuilder().getMemberBuilder().setID(4).setName("m4").setIsLearner(true);
        expect("unreachable-peer");
        assertTrue(findings(true).get(0).getAdvice().contains("nothing needs to be done"));
    }

    @Test
    void votersFail_quorumComesFirstAndNoRemovalIsAdvised() {
        status.setLeader(0);
        expect("no-leader");
        status.getMembersBuilder(1).setReachable(false);
        status.getMembersBuilder(2).setReachable(false);
        expect("no-quorum", "unreachable-peer", "unreachable-peer");
        assertFalse(findings(true).toString().contains("member remove"));
    }

    @Test
    void noQuorum_namesTheSurvivorThatHasAppliedMostAndNoCommandThatNeedsALeader() {
        status.setLeader(0).addAlarmsBuilder().setAlarm(AlarmType.NOSPACE);
        status.getMembersBuilder(0).setAppliedIndex(7);
        status.getMembersBuilder(1).setReachable(false);
        status.getMembersBuilder(2).setReachable(false);
        status.addMembersBuilder()
                .setReachable(true)
                .setAppliedIndex(8)
                .getMemberBuilder()
                .setID(4)
                .setName("m4")
                .setIsLearner(true);
        var text = findings(true).toString();
        assertTrue(
                text.contains("The missing voters are m2, m3. Of the reachable members, m4"
                        + " has applied most, up to log entry 8."),
                text);
        assertTrue(text.contains("start m4 once with --force-new-cluster"), text);
        assertFalse(text.contains("actdctl"), text);

        status.getMembersBuilder(3).setCorrupt(true);
        assertTrue(findings(true).toString().contains("start m1 once with --force-new-cluster"));
    }

    @Test
    void massDelete_delaysTheAdviceToCompactOnlyWhileItIsRecent() {
        leader.getResourcesBuilder().setOldRecords(100_000);
        deletes.add(new MassDelete(41, 42, 5000, ByteString.EMPTY, -1000, false));
        expect("mass-delete");
        deletes.set(0, new MassDelete(41, 42, 5000, ByteString.EMPTY, -DAY, false));
        expect("mass-delete", "no-compaction");
    }

    @Test
    void massDelete_comesFirstAndNoCompactionPassesIt() {
        status.getHeaderBuilder().setRevision(99);
        leader.getResourcesBuilder().setOldRecords(100_000).setDiskFreeBytes(0);
        deletes.add(new MassDelete(41, 42, 5000, ByteString.copyFromUtf8("-it's\0"), 0, false));
        expect("mass-delete", "disk-full");
        assertEquals(
                List.of("actdctl undo --to 41 --deletes-only -- '-it'\\''s'", "actdctl compaction --physical 41"),
                findings(true).stream()
                        .flatMap(each -> each.getCommandsList().stream())
                        .toList());
    }

    @Test
    void massDeleteOfAJournal_advisesNoUndo() {
        deletes.add(new MassDelete(41, 42, 5000, ByteString.copyFromUtf8("pekko/"), 0, true));
        assertEquals(
                List.of("actdctl changes pekko/ --by-revision --from 41 --deletes-only"),
                findings(true).getFirst().getCommandsList());
    }

    @Test
    void slowDisk_needsSeveralSyncsAndMovesTheLeader() {
        leader.addSamplesBuilder().setFsyncs(1).setFsyncSeconds(1);
        expect();
        leader.addSamplesBuilder().setFsyncs(4);
        expect("slow-disk");
        assertTrue(findings(true).toString().contains("move-leader m2"));
    }

    @Test
    void peers_areCheckedForDelayLagAndConnections() {
        seen.put(2L, new Observation(healthy, 200, 0));
        expect();
        seen.put(2L, new Observation(healthy, 201, 0));
        leader.addDisconnectedPeers(3);
        status.getMembersBuilder(0).setAppliedIndex(10_001);
        status.getMembersBuilder(1).setAppliedIndex(1);
        expect("lagging-peer", "slow-peer", "unreachable-peer");
    }

    @Test
    void observersClockIsWrong_observerIsNamed() {
        seen.replaceAll((id, old) -> new Observation(healthy, 0, 5000));
        expect("clock-skew");
        assertTrue(findings(true).get(0).getSummary().contains("m1"));
    }

    @Test
    void space_isReportedAtItsThresholds() {
        leader.getResourcesBuilder()
                .setDbSizeQuota(100)
                .setStateLimitBytes(100)
                .setDbSize(79)
                .setStateBytes(79);
        expect();
        leader.getResourcesBuilder().setDbSize(80).setStateBytes(80).setDiskFreeBytes(0);
        expect("disk-full", "heap-full", "store-full");
    }

    @Test
    void longHistory_isReportedUnlessSomethingCompacts() {
        leader.getResourcesBuilder().setOldRecords(100_000);
        expect("no-compaction");
        leader.getResourcesBuilder().setCompactedRevision(5);
        expect();
        leader.setUptimeSeconds(3600);
        expect("no-compaction");
        events.add(
                ClusterEvent.newBuilder().setKind(ClusterEvent.Kind.COMPACTION).build());
        expect();
    }

    @Test
    void certificate_noticeDependsOnItsLifetime() {
        var certificate = leader.getResourcesBuilder()
                .addCertificatesBuilder()
                .setNotBeforeMillis(-2 * DAY)
                .setNotAfterMillis(DAY);
        expect();
        certificate.setNotBeforeMillis(-90 * DAY);
        expect("certificate-expiry");
    }

    @Test
    void certificateThatLastsMinutes_isReportedOnlyIfItsRotationIsOverdue() {
        var certificate = leader.getResourcesBuilder().addCertificatesBuilder();
        certificate.setNotBeforeMillis(-400_000).setNotAfterMillis(200_000);
        expect();
        certificate.setNotBeforeMillis(-540_000).setNotAfterMillis(60_000);
        expect("certificate-expiry");
    }

    @Test
    void unusableKeyFile_isReportedWithItsPathOnlyToRoot() {
        leader.getResourcesBuilder()
                .addKeyFileErrorsBuilder()
                .setFlags("--auth-token")
                .setError("open /jwt.key");
        expect("key-file");
        assertEquals(
                "The file from --auth-token is unusable: open /jwt.key.",
                findings(true).getFirst().getEvidence());
        assertEquals(
                "The file from --auth-token is unusable.",
                findings(false).getFirst().getEvidence());
    }

    @Test
    void busyClient_isReportedOnceRejectedAndNamedOnlyToRoot() {
        var client = leader.getActivityBuilder()
                .setSeconds(10)
                .addClientsBuilder()
                .setClient("user:mallory")
                .setShare(1)
                .setRequests(500_000);
        expect();
        client.setRejections(100);
        expect("client-flood");
        assertTrue(findings(true).toString().contains("mallory"));
        assertFalse(findings(false).toString().contains("mallory"));
        status.setLeader(0);
        expect("no-leader");
        status.setLeader(1).addAlarmsBuilder().setAlarm(AlarmType.NOSPACE);
        expect("alarm");
    }

    @Test
    void elections_countOnlyAfterFailures() {
        var election = ClusterEvent.newBuilder().setKind(ClusterEvent.Kind.ELECTION);
        events.addAll(Collections.nCopies(3, election.build()));
        expect();
        events.addAll(Collections.nCopies(3, election.setFailure(true).build()));
        expect("frequent-elections");
    }

    @Test
    void slowLeaders_areReportedOnceWithoutAdvisingALongerTimeout() {
        var election = ClusterEvent.newBuilder()
                .setKind(ClusterEvent.Kind.ELECTION)
                .setFailure(true)
                .setCause("m2 handed over, because " + TransferReason.SLOW_CPU.text())
                .setTransferReason(TransferReason.SLOW_CPU.name());
        events.addAll(Collections.nCopies(3, election.build()));
        expect("slow-leader");
        assertTrue(findings(true).get(0).getAdvice().contains("CPU limit"));
    }

    @Test
    void handovers_countIfTheLeaderHadSteppedDown() {
        for (int term = 2; term <= 4; term++) {
            expect();
            var event = ClusterEvent.newBuilder();
            events.add(event.setKind(ClusterEvent.Kind.LEADER_LOSS)
                    .setId("" + term)
                    .build());
            events.add(event.setKind(ClusterEvent.Kind.ELECTION)
                    .setId("" + (term + 1))
                    .build());
        }
        expect("frequent-elections");
    }

    @Test
    void backup_isStaleUntilAnyMemberKnowsARecentOne() {
        leader.setBackupKnownSeconds(901);
        expect("stale-backup");
        seen.put(
                2L,
                new Observation(
                        healthy.toBuilder()
                                .addSamples(MetricSample.newBuilder().setBackupAgeSeconds(0))
                                .build(),
                        0,
                        0));
        expect();
    }

    @Test
    void corruptAlarmWithSeveralMembers_hashesAreComparedBeforeItIsDisarmed() {
        status.addAlarmsBuilder().setAlarm(AlarmType.CORRUPT);
        assertEquals(
                List.of("actdctl endpoint hashkv --cluster"),
                findings(true).getFirst().getCommandsList());
    }
}
