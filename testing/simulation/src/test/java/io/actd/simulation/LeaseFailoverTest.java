package io.actd.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.cluster.RpcRequest;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks in virtual time when leases expire if the leader changes or is paused. The election timeout is one second. */
@Tag("slow")
class LeaseFailoverTest {
    private static final long SEED = Long.getLong("simulation.seed", 1);
    private static final int TTL_SECONDS = 10;
    private static final long ABANDONED = 1;
    private static final long RENEWED = 2;
    private static final LeaseKeepAliveRequest KEEP_ALIVE =
            LeaseKeepAliveRequest.newBuilder().setID(RENEWED).build();
    private static final LeaseTimeToLiveRequest TIME_TO_LIVE =
            LeaseTimeToLiveRequest.newBuilder().setID(RENEWED).build();

    enum Change {
        TRANSFER,
        KILL,
        PAUSE
    }

    private OperatedCluster cluster;

    @AfterEach
    void stop() {
        cluster.close();
    }

    @ParameterizedTest
    @CsvSource({"3, TRANSFER, 0.3", "3, TRANSFER, 2", "5, TRANSFER, 7", "3, KILL, 2", "5, KILL, 4", "3, PAUSE, 2"})
    void leaderKeepsChanging_onlyTheAbandonedLeaseExpires(int voters, Change change, double termSeconds) {
        start(voters);
        long grantedNanos = cluster.queue.now();
        var lastInOrder = Collections.min(cluster.followers(), Comparator.comparingLong(Host::memberId));
        var hosts = change == Change.TRANSFER ? cluster.hosts : List.of(lastInOrder);
        var holders = new TimedClients(cluster, hosts, KEEP_ALIVE, TIME_TO_LIVE);
        do {
            assertTrue(cluster.queue.now() - grantedNanos < 2e9 * TTL_SECONDS, "the lease lives on");
            changeLeader(lastInOrder.isLeader() ? Change.TRANSFER : change); // spares the member of the holder
        } while (!cluster.runUntil(termSeconds, () -> !exists(ABANDONED)));
        assertTrue(cluster.queue.now() - grantedNanos > 1e9 * TTL_SECONDS, "the lease has expired early");
        assertTrue(exists(RENEWED));
        assertEquals(List.of(), holders.failures);
    }

    @ParameterizedTest
    @EnumSource(names = {"KILL", "PAUSE"})
    void firstLeaderChangeAfterEachRenewal_restartsTheWholeTtl(Change change) {
        start(3);
        for (int round = 0; round < 2; round++) {
            cluster.runFor(TTL_SECONDS - 1);
            changeLeader(change);
            cluster.runFor(TTL_SECONDS);
            assertTrue(exists(RENEWED));
            cluster.callOnce(cluster.leader(), RpcRequest.of(KEEP_ALIVE));
        }
    }

    @Test
    void leaderHandsOver_leaseKeepsItsDeadline() {
        start(3);
        cluster.runFor(6);

        changeLeader(Change.TRANSFER);
        cluster.callOnce(cluster.leader(), RpcRequest.of(KEEP_ALIVE));

        assertFalse(cluster.runUntil(4, () -> !exists(ABANDONED)));
        assertTrue(cluster.runUntil(1.6, () -> !exists(ABANDONED)));
        assertTrue(exists(RENEWED));
    }

    @Test
    void requestsArriveDuringTransfer_goToTheNextLeaderAtOnce() {
        start(3);
        var holders = new TimedClients(cluster, cluster.hosts, KEEP_ALIVE, KEEP_ALIVE, TIME_TO_LIVE, TIME_TO_LIVE);
        for (int round = 0; round < 50; round++) {
            changeLeader(Change.TRANSFER);
            holders.assertWaitAtMost(100, 0.2);
        }
    }

    @Test
    void onlyMemberIsPaused_leaseKeepsItsRemainingTtl() {
        start(1);
        var process = Objects.requireNonNull(cluster.leader().process());
        cluster.runFor(5);
        process.pause();
        cluster.runFor(60);
        process.resume();
        assertFalse(cluster.runUntil(4.5, () -> !exists(ABANDONED)));
        assertTrue(cluster.runUntil(2, () -> !exists(ABANDONED)));
    }

    private void start(int voters) {
        cluster = new OperatedCluster(SEED, false, voters, voters, Duration.ZERO, Duration.ofSeconds(1), true, "");
        cluster.start();
        for (long id : List.of(RENEWED, ABANDONED)) {
            cluster.call(
                    LeaseGrantRequest.newBuilder().setID(id).setTTL(TTL_SECONDS).build());
        }
    }

    private void changeLeader(Change change) {
        var leader = cluster.leader();
        var followers = cluster.followers();
        var process = Objects.requireNonNull(leader.process());
        switch (change) {
            case TRANSFER -> {
                long target =
                        followers.get(cluster.random.nextInt(followers.size())).memberId();
                cluster.callOnce(
                        leader,
                        RpcRequest.of(MoveLeaderRequest.newBuilder()
                                .setTargetID(target)
                                .build()));
            }
            case KILL -> leader.stop(ExitCause.KILLED);
            case PAUSE -> process.pause();
        }
        cluster.await("another member leads", 3, () -> followers.stream().anyMatch(Host::isLeader));
        if (change == Change.KILL) leader.start();
        if (change == Change.PAUSE) process.resume();
    }

    private boolean exists(long leaseId) {
        return Objects.requireNonNull(cluster.leader().api()).state().leases().exists(leaseId);
    }
}
