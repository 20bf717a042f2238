package io.actd.multijvm.measure;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.report.TestCounters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Unmatched;

/**
 * Repeatedly kills the leader of a three-member cluster, then transfers leadership; prints how long writes were
 * interrupted.
 */
@Command(
        name = "multi-jvm-tests/scripts/measure-failover",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Measures how long writes are interrupted when the leader is killed, and when leadership is transferred.",
            "All other arguments are flags for the members. TARGET=etcd in the environment measures etcd."
        })
public final class FailoverRun implements Runnable {
    private static final Duration KILL_PERIOD = Duration.ofMillis(10);
    private static final Duration TRANSFER_PERIOD = Duration.ofMillis(3);
    private static final Duration AFTER_TRANSFER = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int STEADY = 50;
    private static final int WARM = 1_000;
    /** The target p99. After a longer downtime the last log lines of all members are printed. */
    private static final double TARGET_FAILOVER_MILLIS = 2_000;

    private static final double TARGET_TRANSFER_MILLIS = 150;
    private static final int LAST_LINES = 20;

    @Option(
            names = "--kills",
            paramLabel = "N",
            description = "times that the leader is killed (default: ${DEFAULT-VALUE})")
    private int kills = 20;

    @Option(
            names = "--transfers",
            paramLabel = "N",
            description = "transfers of leadership (default: ${DEFAULT-VALUE})")
    private int transfers = 20;

    @Unmatched
    private List<String> memberFlags = new ArrayList<>();

    private FailoverRun() {}

    /** See {@code --help}. */
    public static void main(String[] args) {
        System.exit(new CommandLine(new FailoverRun()).execute(args));
    }

    @Override
    public void run() {
        try (FaultCluster cluster = new FaultCluster().direct().start(3, memberFlags.toArray(String[]::new))) {
            LatencySeries pauses = kill(cluster, kills);
            System.out.println("SIGKILL of the leader to the first acknowledged put: " + pauses);
            TestCounters.add("killed", kills);
            System.out.println(
                    "longest time without an acknowledgement in a transfer: " + transfer(cluster, transfers));
        }
    }

    private static LatencySeries kill(FaultCluster cluster, int kills) {
        List<Long> nanos = new ArrayList<>();
        for (int i = 0; i < kills; i++) {
            ClusterMember leader = cluster.leader();
            try (WriteProbe probe = WriteProbe.start(cluster.followers(), KILL_PERIOD)) {
                probe.awaitMore(STEADY);
                long killed = System.nanoTime();
                leader.kill();
                long gone = System.nanoTime(); // the old leader may have responded until now
                nanos.add(gone - killed + probe.awaitFirstSentSince(gone));
            }
            System.out.printf("kill %d of %s: %d ms%n", i + 1, leader, nanos.get(i) / 1_000_000);
            explain(cluster, nanos.get(i), TARGET_FAILOVER_MILLIS);
            leader.restart();
            awaitCaughtUp(leader);
        }
        return LatencySeries.ofNanos(nanos);
    }

    private static LatencySeries transfer(FaultCluster cluster, int transfers) {
        List<Long> nanos = new ArrayList<>();
        for (int i = 0; i < transfers; i++) {
            ClusterMember to = cluster.followers().get(i % 2);
            try (WriteProbe probe = WriteProbe.start(cluster.members(), TRANSFER_PERIOD)) {
                probe.awaitMore(WARM); // the member killed last may have only just started
                long begin = System.nanoTime();
                cluster.moveLeader(to);
                long end = System.nanoTime() + AFTER_TRANSFER.toNanos();
                Await.until("transfer is over", TIMEOUT, () -> System.nanoTime() > end);
                nanos.add(probe.longestGap(begin, end));
            }
            System.out.printf("transfer %d to %s: %.1f ms%n", i + 1, to, nanos.get(i) / 1e6);
            explain(cluster, nanos.get(i), TARGET_TRANSFER_MILLIS);
        }
        return LatencySeries.ofNanos(nanos);
    }

    /** Prints the last log lines of the members after a pause that was too long. */
    private static void explain(FaultCluster cluster, long nanos, double longestMillis) {
        if (nanos > longestMillis * 1e6) {
            cluster.members().forEach(member -> System.out.println(member + ":\n" + member.logTail(LAST_LINES)));
        }
    }

    /** Waits until the member serves a linearizable read, so that all three members are up at the next kill. */
    private static void awaitCaughtUp(ClusterMember member) {
        Await.pollSlowly(member + " has caught up", TIMEOUT, () -> member.read("probe"));
    }
}
