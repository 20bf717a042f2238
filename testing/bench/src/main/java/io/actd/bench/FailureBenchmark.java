package io.actd.bench;

import com.google.common.base.Preconditions;
import com.google.common.base.Stopwatch;
import com.google.common.collect.HashMultiset;
import com.google.common.io.Closer;
import io.actd.testkit.fault.Fault;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.Executors;

/**
 * Plays each {@link FailureRow} on a server. {@code RESULTS.md} describes the method.
 *
 * <p>The faults share a cluster as long as it recovers, because new members of actd need a warm-up.
 */
record FailureBenchmark(List<FailureRow> rows, Duration warmUp, Path workDir, FailureReport report, PrintStream out) {
    private static final int MAX_ATTEMPTS = 2;

    /** Runs one round. Returns false if a fault could not be measured. */
    boolean run(String server, String launcher, List<String> flags) throws IOException, InterruptedException {
        var remaining = new ArrayDeque<>(rows);
        var attempts = HashMultiset.<FailureRow>create();
        boolean complete = true;
        while (!remaining.isEmpty()) {
            try (var cluster = new FaultCluster(server, workDir)) {
                cluster.start(launcher, flags);
                try {
                    playWhileIntact(cluster, remaining);
                } catch (Exception e) {
                    var row = remaining.getFirst();
                    out.printf("%nNOT MEASURED: %s on %s%n", row.name(), server);
                    e.printStackTrace(out);
                    attempts.add(row);
                    if (attempts.count(row) == MAX_ATTEMPTS) {
                        remaining.removeFirst();
                        complete = false;
                    }
                }
            }
        }
        return complete;
    }

    /** Removes each fault from the queue when it has been measured. */
    private void playWhileIntact(FaultCluster cluster, Queue<FailureRow> remaining) throws Exception {
        var warmProcesses = new HashSet<Long>();
        while (!remaining.isEmpty()) {
            int cold = 0;
            for (int member : FaultCluster.MEMBERS) {
                if (warmProcesses.add(cluster.server.process(member).pid())) cold++;
            }
            if (cold > 0) warmUp(cluster, warmUp.multipliedBy(cold).dividedBy(FaultCluster.MEMBERS.size()));
            for (int member : FaultCluster.MEMBERS) {
                Preconditions.checkState(cluster.awaitReady(member), "a member was not ready before the fault");
            }
            Outcome outcome;
            try (var run = new FaultRun(cluster, remaining.element(), out)) {
                outcome = run.play();
            }
            var row = remaining.remove();
            report.add(row, cluster.server.name, outcome);
            if (row.fault().kind() == Fault.Kind.STORE_DAMAGED) return; // some damage may not have been found yet
        }
    }

    /** Keeps the members busy through all libraries, whose code in this JVM also needs a warm-up. */
    private static void warmUp(FaultCluster cluster, Duration duration) throws Exception {
        try (var clients = Closer.create();
                var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            var loads = new ArrayList<ClientLoad>();
            for (var kind : ClientUnderTest.Kind.values()) {
                if (!kind.knowsAllMembers()) continue;
                for (int member : FaultCluster.MEMBERS) {
                    var client = clients.register(kind.connect(cluster, member));
                    loads.add(new ClientLoad(kind, client, UUID.randomUUID() + "/", () -> 0));
                    loads.getLast().open();
                }
            }
            var running = Stopwatch.createStarted();
            for (var load : loads) {
                threads.execute(() -> {
                    while (running.elapsed().compareTo(duration) < 0) {
                        load.put();
                        load.get();
                    }
                });
            }
        }
        cluster.compact();
    }
}
