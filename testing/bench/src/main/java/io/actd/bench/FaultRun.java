package io.actd.bench;

import com.google.common.base.Preconditions;
import com.google.common.io.Closer;
import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.testkit.fault.Fault;
import java.io.Closeable;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/** Plays one fault on a healthy cluster, with new clients of all kinds. Times are in seconds since the fault. */
final class FaultRun implements Closeable {
    private static final int START = -2;
    private static final int COMPACTION = -1;
    private static final int LAST_CALL = 12;

    /** Two seconds after the TTL of the leases that were granted at the start. */
    private static final int DEAD_LEASES_GONE = START + (int) ClientUnderTest.LEASE_TTL.toSeconds() + 2;

    /** The fault outlasts all calls, so that the time of a restart does not matter. */
    private static final int END = LAST_CALL + (int) ClientUnderTest.DEADLINE.toSeconds();

    private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(15);

    private final FaultCluster cluster;
    private final FailureRow row;
    private final PrintStream out;
    private final int faulty;
    private final int healthy;
    private final Closer clients = Closer.create();
    private final List<ClientLoad> loads = new ArrayList<>();
    private volatile long faultNanos = System.nanoTime();

    FaultRun(FaultCluster cluster, FailureRow row, PrintStream out) {
        this.cluster = cluster;
        this.row = row;
        this.out = out;
        this.faulty = cluster.select(row.fault().target());
        this.healthy = FaultCluster.next(faulty);
    }

    /** Throws if the fault has hit a member in the wrong role, or has had no effect. */
    Outcome play() throws Exception {
        var injector = new FaultInjector(cluster, faulty, row.fault());
        injector.prepare();
        connectClients();
        grantDeadLeases();
        faultNanos = System.nanoTime() - TimeUnit.SECONDS.toNanos(START);
        int deadLeases;
        long elections;
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            threads.execute(this::sendCalls);
            sleepUntil(COMPACTION);
            cluster.compact();
            long term = cluster.status(healthy).getRaftTerm();
            boolean onLeader = row.fault().target() == Fault.Target.LEADER;
            Preconditions.checkState((cluster.leader() == faulty) == onLeader, "the leader changed before the fault");
            sleepUntil(0);
            Preconditions.checkState(now() < 1, "the cluster was too slow before the fault");
            out.printf(
                    "%n%s on %s at %s, see %s%n",
                    row.name(),
                    cluster.server.name,
                    Instant.now(),
                    cluster.server.process(faulty).logFile());
            try (var injected = injector.inject()) {
                sleepUntil(DEAD_LEASES_GONE);
                deadLeases = cluster.keys(healthy, row.name() + "/dead").size();
                sleepUntil(END);
                var keys = cluster.keys(healthy, row.name());
                loads.forEach(load -> load.checkLock(keys));
                elections = cluster.status(healthy).getRaftTerm() - term;
                Preconditions.checkState(injected.isEffective().call(), "the fault had no effect");
            }
        }
        double slowest = loads.stream()
                .mapToDouble(ClientLoad::slowestPutBeforeFault)
                .max()
                .orElse(0);
        out.printf(Locale.ROOT, "  Before the fault, the slowest Put took %.2f s.%n", slowest);
        recover();
        return new Outcome(loads.stream().map(load -> load.outcome(LAST_CALL)).toList(), deadLeases, elections);
    }

    private void connectClients() throws Exception {
        var openings = new ArrayList<Callable<ClientLoad>>();
        for (var kind : ClientUnderTest.Kind.values()) {
            for (int member : FaultCluster.MEMBERS) {
                if (!kind.beginsAt(member == faulty)) continue;
                var client = clients.register(kind.connect(cluster, member));
                var load = new ClientLoad(kind, client, row.name() + "/" + kind + member + "/", this::now);
                openings.add(() -> {
                    load.open();
                    return load;
                });
            }
        }
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (var opened : threads.invokeAll(openings)) loads.add(opened.get());
        }
    }

    private void grantDeadLeases() {
        var request = LeaseGrantRequest.newBuilder().setTTL(ClientUnderTest.LEASE_TTL.toSeconds());
        for (int member : FaultCluster.MEMBERS) {
            long lease = cluster.call(member, LeaseGrpc.getLeaseGrantMethod(), request.build())
                    .getID();
            cluster.put(member, row.name() + "/dead/" + member, "", lease);
        }
    }

    /**
     * Each interval has all calls in another order, which is the same for both servers. If Puts and Gets alternated,
     * round robin could send only the Gets, which clients retry, to the faulty member.
     */
    private void sendCalls() {
        var calls = new ArrayList<Runnable>();
        for (var load : loads) calls.addAll(List.of(load::put, load::get));
        var random = new Random(1);
        double interval = ClientLoad.INTERVAL.toMillis() / 1000.0;
        try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (int tick = 0; tick < Math.round((LAST_CALL - START) / interval); tick++) {
                Collections.shuffle(calls, random);
                for (int i = 0; i < calls.size(); i++) {
                    sleepUntil(START + interval * (tick + (double) i / calls.size()));
                    threads.execute(calls.get(i));
                }
            }
        }
    }

    /** Restarts the member if it has exited, and gives every watch one more event. */
    private void recover() throws Exception {
        var process = cluster.server.process(faulty);
        if (!process.isAlive()) {
            out.println("  The member has exited with status " + process.awaitExit() + ".");
            process.relaunch();
        }
        boolean ready = cluster.awaitReady(faulty);
        if (ready) out.printf(Locale.ROOT, "  The member is ready %.1f s after the end of the fault.%n", now() - END);
        else out.println("  The member has not recovered.");
        Preconditions.checkState(cluster.awaitReady(healthy), "a healthy member does not serve");
        for (var load : loads) {
            for (var key : load.watchedKeys()) cluster.put(healthy, key, ClientLoad.LAST_VALUE, 0);
            load.checkWatches(ready ? WATCH_TIMEOUT : ClientUnderTest.DEADLINE);
        }
    }

    private double now() {
        return (System.nanoTime() - faultNanos) / 1e9;
    }

    private void sleepUntil(double seconds) {
        Uninterruptibles.sleepUninterruptibly(Duration.ofNanos((long) ((seconds - now()) * 1e9)));
    }

    @Override
    public void close() throws IOException {
        clients.close();
    }
}
