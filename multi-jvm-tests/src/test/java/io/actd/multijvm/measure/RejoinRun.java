package io.actd.multijvm.measure;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.load.ConcurrentLoad;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Unmatched;

/**
 * Measures how long a member needs to catch up: a follower that was down during many writes, and a new learner without data.
 * Also prints the latencies of puts at the leader before and during that time.
 */
@Command(
        name = "multi-jvm-tests/scripts/measure-rejoin",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures how long a follower that missed entries, and a new member, need to catch up.",
            "All other arguments are flags for the members. TARGET=etcd in the environment measures etcd."
        })
public final class RejoinRun implements Runnable {
    private static final Duration PERIOD = Duration.ofMillis(5);
    private static final Duration BEFORE = Duration.ofSeconds(45); // the transfer of 1 GiB takes about as long
    private static final int SETTLED = 6_000;
    /** The minimum number of puts for a meaningful p99. */
    private static final int ENOUGH = 1_000;

    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final int ENTRY_BYTES = 100;
    private static final int VALUE_BYTES = 16 << 10;
    private static final String QUOTA = "--quota-backend-bytes=8000000000";

    @Option(
            names = "--entries",
            paramLabel = "N",
            description = "entries that the follower misses; 0 skips this part (default: ${DEFAULT-VALUE})")
    private int entries = 100_000;

    @Option(
            names = "--mebibytes",
            paramLabel = "N",
            description =
                    "size of the store that the new member receives; 0 skips this part (default: ${DEFAULT-VALUE})")
    private int mebibytes = 1024;

    @Option(
            names = "--nice",
            paramLabel = "N",
            description =
                    "niceness of the new member; with 19 the latencies show the cost of the transfer alone (default: ${DEFAULT-VALUE})")
    private int niceness;

    @Unmatched
    private List<String> memberFlags = new ArrayList<>();

    private RejoinRun() {}

    /** See {@code --help}. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new RejoinRun()).execute(args));
    }

    @Override
    public void run() {
        memberFlags.add(QUOTA);
        try (FaultCluster cluster = new FaultCluster().direct().start(3, memberFlags.toArray(String[]::new))) {
            if (entries > 0) {
                ClusterMember follower = cluster.followers().get(0);
                follower.kill();
                ConcurrentLoad.fill(cluster.leader(), entries, ENTRY_BYTES);
                measure("follower that missed " + entries + " entries", Duration.ofSeconds(10), cluster, () -> {
                    follower.launch();
                    return follower;
                });
            }
            if (mebibytes > 0) {
                ConcurrentLoad.fill(cluster.leader(), (int) (((long) mebibytes << 20) / VALUE_BYTES), VALUE_BYTES);
                measure(
                        "new member of a store of " + mebibytes + " MiB",
                        Duration.ofSeconds(60),
                        cluster,
                        () -> cluster.addLearner("nice", "-n", Integer.toString(niceness)));
            }
        }
    }

    private static void measure(String what, Duration limit, FaultCluster cluster, Supplier<ClusterMember> begin) {
        ClusterMember leader = cluster.leader();
        try (WriteProbe probe = WriteProbe.start(List.of(leader), PERIOD)) {
            probe.awaitMore(SETTLED); // the store may still be compacting the earlier writes
            long quiet = System.nanoTime();
            Await.until("quiet seconds", TIMEOUT, () -> System.nanoTime() > quiet + BEFORE.toNanos());
            leader.put("marker", what);
            long start = System.nanoTime();
            ClusterMember member = begin.get();
            Transfer transfer = new Transfer(member);
            Await.pollSlowly(member + " has caught up", TIMEOUT, () -> {
                transfer.poll();
                if (transfer.isUnderWay()) return Optional.empty(); // more requests would disturb the measurement
                return member.holds("marker", what) ? Optional.of(true) : Optional.empty();
            });
            long caughtUpNanos = System.nanoTime();
            System.out.printf(Locale.ROOT, "%s: caught up after %.1f s%n", what, (caughtUpNanos - start) / 1e9);
            LatencySeries before = probe.latencies(quiet, start);
            LatencySeries sending = probe.latencies(transfer.startNanos, transfer.endNanos);
            System.out.println("  put at the leader before: " + before);
            System.out.println("    while the member starts: " + probe.latencies(start, transfer.startNanos));
            System.out.println("    during the snapshot transfer: " + sending);
            System.out.println("    until it has caught up: " + probe.latencies(transfer.endNanos, caughtUpNanos));
            boolean slower = sending.millis().size() >= ENOUGH && sending.at(0.99) > 2 * before.at(0.99);
            boolean late = caughtUpNanos - start > limit.toNanos();
            System.out.println(slower || late ? "  target missed" : "  target met");
        }
    }

    /** The start and end of the snapshot transfer to a member, taken from its log. actd and etcd log the same words. */
    private static final class Transfer {
        private final ClusterMember member;
        private long startNanos = Long.MAX_VALUE;
        private long endNanos = Long.MAX_VALUE;

        Transfer(ClusterMember member) {
            this.member = member;
        }

        boolean isUnderWay() {
            return startNanos < Long.MAX_VALUE && endNanos == Long.MAX_VALUE;
        }

        void poll() {
            String output = member.logTail(Integer.MAX_VALUE);
            if (output.contains("receiving")) {
                startNanos = Math.min(startNanos, System.nanoTime());
            }
            if (output.contains("received")) {
                endNanos = Math.min(endNanos, System.nanoTime());
            }
        }
    }
}
