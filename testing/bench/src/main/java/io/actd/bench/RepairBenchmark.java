package io.actd.bench;

import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.MemberListRequest;
import io.actd.testkit.Polling;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;

/** How long a managed cluster of five members takes, after the grace period, to replace a voter that was killed. */
record RepairBenchmark(ServerUnderTest cluster) {
    static final Duration GRACE_PERIOD = Duration.ofSeconds(10);

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
    private static final int VALUE_BYTES = 4096;

    /** Writes this many MiB of values, and kills three voters, each as soon as the previous one is replaced. */
    Table run(int storeMib) throws InterruptedException, ExecutionException {
        fill(storeMib);
        double follower = secondsToReplace(votingFollower());
        double leader = secondsToReplace(cluster.leaderPort());
        cluster.kill(votingFollower());
        Workloads.advanceRevision(cluster); // fails unless the cluster has survived
        return Table.of(
                List.of("store", "follower killed, s", "leader killed, s", "measured"),
                List.of(
                        storeMib == 0 ? "empty" : storeMib + " MiB",
                        Comparison.number(follower),
                        Comparison.number(leader),
                        Comparison.dated("grace period of " + GRACE_PERIOD.toSeconds() + " s")));
    }

    /** Returns when all members have applied the writes. The values are random, so that they do not compress. */
    private void fill(int storeMib) throws InterruptedException, ExecutionException {
        int leader = cluster.leaderPort();
        var size = new StoreSize(storeMib * ((1 << 20) / VALUE_BYTES), VALUE_BYTES);
        if (storeMib > 0) new Pods(size).write(leader, 1, failure -> System.err.println(failure.getMessage()));
        long index = ServerUnderTest.status(leader).getRaftIndex();
        awaitAll(
                "the members have caught up",
                port -> ServerUnderTest.status(port).getRaftAppliedIndex() >= index);
    }

    private int votingFollower() {
        var ports = new ArrayList<>(cluster.ports(ServerUnderTest.Members.ALL));
        ports.removeAll(cluster.ports(ServerUnderTest.Members.REPLICAS));
        ports.removeAll(cluster.ports(ServerUnderTest.Members.LEADER));
        return ports.getFirst();
    }

    /**
     * Kills a voter, and returns the time beyond the grace period until all running members list three other voters.
     */
    private double secondsToReplace(int voterPort) {
        long killed = ServerUnderTest.status(voterPort).getHeader().getMemberId();
        long startNanos = System.nanoTime();
        cluster.kill(voterPort);
        awaitAll("the voter is replaced", port -> {
            var list = ServerUnderTest.call(
                    port, ClusterGrpc.getMemberListMethod(), MemberListRequest.getDefaultInstance());
            var voters = list.getMembersList().stream()
                    .filter(member -> !member.getIsLearner())
                    .toList();
            return voters.size() == ServerUnderTest.VOTERS
                    && voters.stream().noneMatch(voter -> voter.getID() == killed);
        });
        return (System.nanoTime() - startNanos - GRACE_PERIOD.toNanos()) / 1e9;
    }

    private void awaitAll(String what, Predicate<Integer> holdsAtPort) {
        for (int port : cluster.ports(ServerUnderTest.Members.ALL)) {
            Polling.await(what, TIMEOUT, POLL_INTERVAL, () -> Optional.of(port).filter(holdsAtPort));
        }
    }
}
