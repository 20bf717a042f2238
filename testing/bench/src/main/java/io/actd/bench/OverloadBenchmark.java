package io.actd.bench;

import io.actd.bench.ServerUnderTest.Members;
import java.io.IOException;
import java.util.List;

/**
 * Offers three members multiples of their peak rate ({@code kubernetes-load/overload.go}). The members share one core,
 * and the generator has another, so that it can send more than they serve.
 *
 * @param seconds of the search for the peak, and of each flood
 */
record OverloadBenchmark(int warmUpSeconds, int seconds, List<Double> multiples) implements AlternatingRuns.Benchmark {
    private static final int CONNECTIONS = 30;

    /** etcd has no JIT compiler. */
    private static final int MAX_ETCD_WARM_UP_SECONDS = 5;

    @Override
    public void run(AlternatingRuns.Server server, ServerUnderTest cluster, AlternatingRuns.Recorder recorder)
            throws IOException, InterruptedException {
        cluster.start(server.launcher(), server.flags());
        try (var generator =
                new StepGenerator(KubernetesBenchmark.startGenerator(cluster, Members.ALL, "overload", CONNECTIONS))) {
            boolean isEtcd = server.name().equals("etcd");
            generator.execute("peak", isEtcd ? Math.min(warmUpSeconds, MAX_ETCD_WARM_UP_SECONDS) : warmUpSeconds);
            for (var member : cluster.running()) pin(member.pid(), 0);
            pin(generator.process().pid(), 1);
            recorder.add("closed loop", "peak", generator.execute("peak", seconds));
            for (double multiple : multiples) {
                long term = cluster.term();
                var figures = generator.execute("flood", seconds, Math.round(100 * multiple));
                cluster.checkAlive();
                figures.put("elections", (double) (cluster.term() - term));
                recorder.add("open loop", StoreSizeResults.number(multiple) + " × the peak", figures);
            }
        }
    }

    private static void pin(long pid, int core) throws IOException {
        Commands.run("taskset", "--all-tasks", "--pid", "--cpu-list", core, pid);
    }

    String describe() {
        return "steps of " + seconds + " s after " + warmUpSeconds + " s of warm-up";
    }
}
