package io.actd.bench;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compares actd with etcd in one run. Starts and warms up both, then runs each workload on one and on the other, for several
 * rounds. The table shows the medians and their ratios.
 */
@Command(
        name = "testing/bench/run",
        mixinStandardHelpOptions = true,
        description = "Benchmarks actd side by side with etcd.")
public final class Bench implements Callable<Integer> {
    @Option(names = "--actd", description = "actd's launcher (default: ${DEFAULT-VALUE})", defaultValue = "bin/actd")
    private String actd = "";

    @Option(
            names = "--etcd",
            description = "etcd's binary, which testing/bench/get-etcd builds (default: ${DEFAULT-VALUE})",
            defaultValue = "target/etcd-3.7.1/etcd")
    private String etcd = "";

    @Option(names = "--members", description = "members of each cluster (default: ${DEFAULT-VALUE})")
    private int members = 1;

    @Option(names = "--seconds", description = "per workload, server and round (default: 6; with --kubernetes 2)")
    private Optional<Integer> secondsOption = Optional.empty();

    @Option(names = "--rounds", description = "rounds of each workload (default: ${DEFAULT-VALUE})")
    private int rounds = 3;

    @Option(
            names = "--warm-up",
            description =
                    "seconds of warm-up load per server (default: 20; with --kubernetes 5 and with --fairness 3, before each workload)")
    private Optional<Integer> warmUpOption = Optional.empty();

    @Option(names = "--only", description = "regular expression: workloads to run")
    private Pattern only = Pattern.compile(".*");

    @Option(names = "--tls", description = "with --kubernetes: use mutual TLS even for one member")
    private boolean tls;

    @Option(
            names = "--flag",
            description = "an additional flag for actd; with --etcd bin/actd the table shows what it costs")
    private List<String> flags = List.of();

    @Option(
            names = "--kubernetes",
            description =
                    "measure the load of a Kubernetes API server instead, with etcd's Go client (needs Go); several members use mutual TLS. Without --only, rewrites the section for 1 or 3 members in testing/bench/RESULTS.md, and its chart")
    private boolean kubernetes;

    @Option(
            names = "--restart",
            description = "measure instead what 50 Go clients notice of a rolling restart of three members (needs Go)")
    private boolean restart;

    @Option(
            names = "--fairness",
            description =
                    "measure instead a modest client beside aggressors, on three members (needs Go). --only selects from none, small-puts, events, lists, watches, undo, connections, large-puts and leases. A full run rewrites its section in testing/bench/RESULTS.md")
    private boolean fairness;

    @Option(names = "--servers", split = ",", description = "with --fairness: the servers to run (default: actd,etcd)")
    private List<String> servers = List.of("actd", "etcd");

    private final PrintStream out = System.out;

    /** Runs the benchmark; see {@code --help}. */
    public static void main(String[] args) {
        // Kills the load generators if the run is interrupted.
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
        System.exit(new CommandLine(new Bench()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        var workDir = Files.createTempDirectory("actd-bench");
        ServerUnderTest.Starter startActd =
                size -> new ServerUnderTest("actd", size, 23790, usesTls(), workDir).start(actd, flags);
        ServerUnderTest.Starter startEtcd =
                size -> new ServerUnderTest("etcd", size, 23890, usesTls(), workDir).start(etcd, List.of());
        if (kubernetes || restart || fairness) KubernetesBenchmark.buildGenerator();
        if (fairness) {
            compareFairness(startActd, startEtcd);
            return 0;
        }
        if (restart) {
            RestartBenchmark.compare(startActd, startEtcd, out);
            return 0;
        }
        try (var ours = startActd.start(members);
                var theirs = startEtcd.start(members)) {
            if (kubernetes) {
                var benchmark =
                        new KubernetesBenchmark(workDir, warmUpOption.orElse(5), secondsOption.orElse(2), rounds);
                report(benchmark, benchmark.compare(ours, theirs, only));
            } else {
                out.print(Comparison.table(compare(ours, theirs)));
            }
        }
        return 0;
    }

    private List<Comparison> compare(ServerUnderTest ours, ServerUnderTest theirs) throws Exception {
        var workloads = Workloads.of(members).stream()
                .filter(workload -> only.matcher(workload.name()).find())
                .toList();
        for (var target : List.of(ours, theirs)) {
            Workloads.prepare(target);
            for (var workload : workloads)
                workload.run(target, Math.max(1, warmUpOption.orElse(20) / workloads.size()));
        }
        var rows = new ArrayList<Comparison>();
        for (var workload : workloads) {
            rows.add(Comparison.measure(workload.name(), ours, theirs, rounds, target -> {
                ours.awaitIdle();
                theirs.awaitIdle();
                return workload.run(target, secondsOption.orElse(6));
            }));
        }
        return rows;
    }

    private void compareFairness(ServerUnderTest.Starter startActd, ServerUnderTest.Starter startEtcd)
            throws IOException, InterruptedException {
        var benchmark = new FairnessBenchmark(warmUpOption.orElse(3), secondsOption.orElse(6), only);
        var report = new FairnessReport(
                servers.contains("actd") ? benchmark.run(startActd) : FairnessBenchmark.Results.NONE,
                servers.contains("etcd") ? benchmark.run(startEtcd) : FairnessBenchmark.Results.NONE);
        var section = String.format(
                Locale.ROOT,
                "\nMeasured on %s with %d cores. Each row is one run of %d s, after %d s of warm-up.\n\n%s\n",
                LocalDate.now(ZoneOffset.UTC),
                Runtime.getRuntime().availableProcessors(),
                benchmark.seconds(),
                benchmark.warmUpSeconds(),
                report.tables());
        out.print(section);
        if (report.isComplete() && flags.isEmpty()) ResultsFile.replaceSection(Path.of(""), "fairness", section);
    }

    private boolean usesTls() {
        return kubernetes && (tls || members > 1);
    }

    private void report(KubernetesBenchmark benchmark, List<Comparison> rows) throws IOException {
        var conditions = String.format(
                Locale.ROOT,
                "Measured on %s with %d cores, %s. Each server had %d s of warm-up for each workload; medians of %d rounds of %d s.%s",
                LocalDate.now(ZoneOffset.UTC),
                Runtime.getRuntime().availableProcessors(),
                usesTls() ? "with mutual TLS" : "without TLS",
                benchmark.warmUpSeconds(),
                benchmark.rounds(),
                benchmark.seconds(),
                flags.isEmpty() ? "" : " actd ran with `" + String.join(" ", flags) + "`.");
        var report = new KubernetesReport(members, conditions, rows);
        out.println(conditions + "\n\n" + Comparison.table(rows));
        if (rows.size() == KubernetesBenchmark.LOADS.size() && (members == 1 || members == 3))
            report.write(Path.of(""));
    }
}
