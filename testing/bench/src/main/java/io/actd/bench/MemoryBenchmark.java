package io.actd.bench;

import com.google.common.math.Quantiles;
import com.google.common.util.concurrent.RateLimiter;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;

/** Checks that the memory of three members, each in its own cgroup, stops growing under a {@link SteadyLoad}. */
record MemoryBenchmark(int minutes, int limitMib, PrintStream out) {
    private static final int MEMBERS = 3;
    private static final int ROUNDS_PER_MINUTE = 60;
    private static final double MAX_MIB_PER_MINUTE = 0.1;

    private record Member(int number, MemoryCgroup cgroup, List<Double> samplesMib) {}

    MemoryBenchmark {
        if (minutes < 4) throw new IllegalArgumentException("--memory needs at least 4 minutes");
    }

    /** Prints a sample each minute, and returns whether the check has passed. */
    boolean run(String launcher, List<String> flags, Path workDir) throws IOException, InterruptedException {
        var parent = MemoryCgroup.findParent(Path.of("/"));
        var members = new ArrayList<Member>();
        for (int number = 1; number <= MEMBERS; number++) {
            var cgroup = parent.createChild(workDir.getFileName() + "-" + number, limitMib);
            members.add(new Member(number, cgroup, new ArrayList<>()));
        }
        var allFlags = new ArrayList<>(List.of("--auto-compaction-retention=5m"));
        allFlags.addAll(flags);
        try (var cluster = new ServerUnderTest("actd", MEMBERS, false, workDir);
                var load = new SteadyLoad(cluster.ports(ServerUnderTest.Members.ALL))) {
            cluster.start(index -> members.get(index).cgroup.command(launcher), allFlags);
            out.println("Each member has " + limitMib + " MiB. Their logs are in " + workDir + ".");
            var problems = measure(members, load);
            out.println(problems.isEmpty() ? "PASSED" : "FAILED: " + String.join("; ", problems));
            return problems.isEmpty();
        }
    }

    /** Returns the reasons for which the check has failed. */
    private List<String> measure(List<Member> members, SteadyLoad load) throws IOException, InterruptedException {
        var problems = new ArrayList<String>();
        var rate = RateLimiter.create(ROUNDS_PER_MINUTE / 60.0);
        int goodRounds = 0;
        out.println("minute  operations  failed  anonymous MiB of each member");
        for (int minute = 1; minute <= minutes; minute++) {
            for (long start = System.nanoTime(); System.nanoTime() - start < TimeUnit.MINUTES.toNanos(1); ) {
                rate.acquire();
                if (load.round()) goodRounds++;
            }
            out.printf(Locale.ROOT, "%6d %11d %7d", minute, load.operations(), load.failures());
            for (var member : members) {
                member.samplesMib.add(member.cgroup.anonymousMib());
                out.printf(Locale.ROOT, " %6.1f", member.samplesMib.getLast());
                if (member.cgroup.oomKills() > 0) {
                    problems.add("member " + member.number + " was killed for lack of memory");
                } else if (!member.cgroup.hasProcesses()) {
                    problems.add("member " + member.number + " has exited");
                }
            }
            out.println();
            if (!problems.isEmpty()) return problems;
        }
        if (goodRounds < minutes * ROUNDS_PER_MINUTE / 2) problems.add("less than half of the load was served");
        for (var member : members) {
            double growth = finalGrowth(member.samplesMib);
            out.printf(
                    Locale.ROOT,
                    "member %d: largest sample %.0f MiB, %+.2f MiB per minute at the end%n",
                    member.number,
                    Collections.max(member.samplesMib),
                    growth);
            if (growth > MAX_MIB_PER_MINUTE) problems.add("member " + member.number + " still grows");
        }
        return problems;
    }

    /**
     * The growth per sample from the third to the last quarter. It compares medians, because the JIT compiler takes
     * much memory for a few seconds at a time.
     */
    static double finalGrowth(List<Double> samples) {
        int quarter = samples.size() / 4;
        double last = Quantiles.median().compute(samples.reversed().subList(0, quarter));
        double third = Quantiles.median().compute(samples.reversed().subList(quarter, 2 * quarter));
        return (last - third) / quarter;
    }
}
