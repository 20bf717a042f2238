package io.actd.bench;

import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/**
 * Measures memory and the latency of Puts: idle, after all workloads, with many keys, and while clients list all these keys.
 *
 * @param workloads the workloads to run
 * @param seconds length of each workload
 */
record MemoryBenchmark(List<Workload> workloads, int seconds, PrintStream out) {
    private static final int KEYS = 500_000;
    private static final int READERS = 4;
    private static final int PUTS_PER_SECOND = 200;
    private static final int MEASURED_SECONDS = 10;

    /** One row of the table: the memory of the largest member, and the latency of Puts. */
    private record State(String name, long mib, Sample puts) {}

    void compare(ServerUnderTest ours, ServerUnderTest theirs) throws Exception {
        var our = measure(ours);
        var their = measure(theirs);
        out.println("| | RSS MiB actd / etcd | ratio | Put p50 µs actd / etcd | p99 µs | longest µs | failed |");
        out.println("|---|--:|--:|--:|--:|--:|--:|");
        for (int i = 0; i < our.size(); i++) {
            var a = our.get(i);
            var e = their.get(i);
            out.printf(
                    Locale.ROOT,
                    "| %s | %d / %d | **%.1f** | %.0f / %.0f | %.0f / %.0f | %.0f / %.0f | %d / %d |%n",
                    a.name(),
                    a.mib(),
                    e.mib(),
                    (double) a.mib() / e.mib(),
                    a.puts().p50Micros(),
                    e.puts().p50Micros(),
                    a.puts().p99Micros(),
                    e.puts().p99Micros(),
                    a.puts().maxMicros(),
                    e.puts().maxMicros(),
                    a.puts().failed(),
                    e.puts().failed());
        }
    }

    private List<State> measure(ServerUnderTest target) throws Exception {
        var states = new ArrayList<State>();
        states.add(state("idle", target));
        Workloads.prepare(target);
        for (var workload : workloads) workload.run(target, seconds);
        Workloads.settle(target);
        states.add(state("after the load", target));
        states.add(state("some seconds later", target));
        Workloads.fill(target, n -> Workloads.put("l", n), KEYS);
        Workloads.settle(target);
        states.add(state(KEYS + " keys more", target));
        long term = Workloads.term(target);
        states.add(whileListed(target));
        long changes = Workloads.term(target) - term;
        if (changes != 0)
            out.println(target.name + " changed its term " + changes + " times while clients listed keys");
        return states;
    }

    private State state(String name, ServerUnderTest target) throws Exception {
        long mib = target.residentMib();
        return report(target, new State(name, mib, puts(target)));
    }

    /** Prints each result at once, because the whole run takes minutes. */
    private static State report(ServerUnderTest target, State state) {
        System.err.printf(
                Locale.ROOT,
                "%s, %s: %d MiB, Put p50 %.0f us p99 %.0f us%n",
                target.name,
                state.name(),
                state.mib(),
                state.puts().p50Micros(),
                state.puts().p99Micros());
        return state;
    }

    private State whileListed(ServerUnderTest target) throws Exception {
        var readers = H2Load.grpc("lists", Workloads.range("l").build(), ServerUnderTest.Members.LEADER, READERS, 1);
        var lists = CompletableFuture.supplyAsync(() -> {
            try {
                return readers.run(target, MEASURED_SECONDS + 5);
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        });
        ServerUnderTest.pause(2000);
        var puts = puts(target);
        long mib = target.residentMib();
        var listed = lists.join();
        var name = String.format(
                Locale.ROOT, "%d clients list them all (%s: %.1f/s)", READERS, target.name, listed.perSecond());
        return report(target, new State(name, Math.max(mib, listed.residentMib()), puts));
    }

    private Sample puts(ServerUnderTest target) throws Exception {
        return H2Load.grpc("puts", Workloads.HOT_PUT, ServerUnderTest.Members.LEADER, 10, 1)
                .atRate(PUTS_PER_SECOND)
                .run(target, MEASURED_SECONDS);
    }
}
