package io.actd.simulation.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.peer.PeerMessage;
import io.actd.persistence.testkit.SimulatedDisk.Operation;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.PutResponse;
import io.actd.raft.Message;
import io.actd.raft.SnapshotMetadata;
import io.actd.simulation.MemberSettings;
import io.actd.simulation.Plan;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.scheduler.ObservedJournal;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.Trace;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class LivenessCheckerTest {
    private static final long BROKEN_AT = 30_000_000_000L;
    private static final long RECOVERED = BROKEN_AT + LivenessChecker.RECOVERY_TIMEOUT.toNanos();
    private static final long SETTLED = BROKEN_AT + LivenessChecker.MAJORITY_RECOVERY_TIMEOUT.toNanos();
    private static final CallResult UNKNOWN = CallResult.Unknown.INSTANCE;

    private final List<String> rules = new ArrayList<>();
    private final Host one = host(1);
    private final Host other = host(2);
    private long now = BROKEN_AT;
    private long stableSince = BROKEN_AT;
    private final LivenessChecker liveness = new LivenessChecker(
            () -> now, () -> stableSince, List.of(one, other), what -> rules.add(what.substring(0, what.indexOf(' '))));

    private static Host host(int number) {
        var random = new SplittableRandom(number);
        var queue = new RunQueue(random.split(), new Trace(null));
        var self = Member.newBuilder().setID(number).setName("m" + number).build();
        var config = MemberSettings.of(Plan.mixed(1, 3), self, List.of(self));
        var network = new SimulatedNetwork(queue, random.split(), sent -> {});
        return new Host(config, null, network, queue, random.split(), NO_OP, List.of());
    }

    private static final Host.Listener NO_OP = new Host.Listener() {
        @Override
        public void onMemberStart(Host host) {}

        @Override
        public void onDiskReplaced(Host host) {}

        @Override
        public ObservedJournal.Listener walListener(Host host) {
            throw new AssertionError("the host is never started");
        }

        @Override
        public void onDiskFailure(Host host, Operation operation, Path path) {}

        @Override
        public void onProcessExit(Host host, Host.ExitCause end, @Nullable Throwable reason) {}
    };

    @Test
    void callFailsAfterRecoveryTimeout_isReported() {
        liveness.onCallCompleted(one, RECOVERED - 1, UNKNOWN);
        assertEquals(List.of(), rules);
        liveness.onCallCompleted(one, RECOVERED, UNKNOWN);
        liveness.onCallCompleted(one, RECOVERED, CallResult.NotSent.INSTANCE);
        assertEquals(List.of("AVAILABLE_WITHOUT_FAULTS", "AVAILABLE_WITHOUT_FAULTS"), rules);
    }

    @Test
    void snapshotIsOfferedForever_excusesFailuresOnlyUntilItsResend() {
        var offer = new PeerMessage.Raft(new Message.InstallSnapshot(2, 1, 1, SnapshotMetadata.NONE));
        now = RECOVERED + LivenessChecker.SNAPSHOT_RESEND_DELAY.toNanos();
        liveness.onSent(offer);
        liveness.onCallCompleted(one, now - 1, UNKNOWN);
        assertEquals(List.of(), rules);
        liveness.onCallCompleted(one, now, UNKNOWN);
        assertEquals(List.of("AVAILABLE_WITHOUT_FAULTS"), rules);
    }

    @Test
    void faultDuringCall_excusesFailure() {
        stableSince = RECOVERED + 1;
        liveness.onCallCompleted(one, RECOVERED, UNKNOWN);
        assertEquals(List.of(), rules);
    }

    @Test
    void decommissionedHost_needNotRespond() {
        one.decommission();
        liveness.onCallCompleted(one, RECOVERED, UNKNOWN);
        assertEquals(List.of(), rules);
    }

    @Test
    void errorResponse_isReportedOnlyIfOutcomeIsUnknown() {
        liveness.onCallCompleted(one, RECOVERED, new CallResult.Success(PutResponse.getDefaultInstance()));
        liveness.onCallCompleted(one, RECOVERED, new CallResult.Failure(EtcdError.COMPACTED));
        assertEquals(List.of(), rules);
        liveness.onCallCompleted(one, RECOVERED, new CallResult.Failure(EtcdError.NO_LEADER));
        assertEquals(List.of("AVAILABLE_WITHOUT_FAULTS"), rules);
    }

    @Test
    void leaderChangesAfterRecoveryTimeout_isReported() {
        now = RECOVERED - 1;
        liveness.onLeaderElected(one.memberId());
        assertEquals(List.of(), rules);
        now = RECOVERED;
        liveness.onLeaderElected(one.memberId());
        assertEquals(List.of("LEADER_STAYS"), rules);
    }

    @Test
    void healthyMajority_mustRespondDespiteMinorityFaults() {
        liveness.beginMajorityCheck(List.of(one));
        stableSince = Long.MAX_VALUE / 2;
        liveness.onCallCompleted(one, SETTLED - 1, UNKNOWN);
        liveness.onCallCompleted(other, SETTLED, UNKNOWN);
        assertEquals(List.of(), rules);
        liveness.onCallCompleted(one, SETTLED, UNKNOWN);
        now = SETTLED;
        liveness.onLeaderElected(one.memberId());
        assertEquals(List.of("LIVENESS_OF_MAJORITY", "LEADER_STAYS"), rules);
    }

    @Test
    void majorityCheckEnds_returnsTimeToLastFailedCall() {
        liveness.beginMajorityCheck(List.of(one));
        stableSince = Long.MAX_VALUE / 2;
        liveness.onCallCompleted(one, BROKEN_AT + 7, UNKNOWN);
        liveness.onCallCompleted(one, BROKEN_AT + 9, new CallResult.Failure(EtcdError.COMPACTED));
        assertEquals(7, liveness.endMajorityCheck());
        liveness.onCallCompleted(one, SETTLED, UNKNOWN);
        assertEquals(List.of(), rules);
    }

    @Test
    void leaderOutsideMajorityCrashes_allowsOneElection() {
        liveness.beginMajorityCheck(List.of(one));
        stableSince = Long.MAX_VALUE / 2;
        liveness.onLeaderElected(other.memberId());
        now = SETTLED;
        liveness.onProcessExit(other);
        liveness.onLeaderElected(one.memberId());
        assertEquals(List.of(), rules);
        now += LivenessChecker.MAJORITY_RECOVERY_TIMEOUT.toNanos();
        liveness.onProcessExit(other);
        liveness.onLeaderElected(one.memberId());
        assertEquals(List.of("LEADER_STAYS"), rules);
    }
}
