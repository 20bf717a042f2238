package io.actd.bench;

import io.actd.bench.ServerUnderTest.Security;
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
            description = "seconds of warm-up load per server (default: 20; with --kubernetes 5, before each workload)")
    private Optional<Integer> warmUpOption = Optional.empty();

    @Option(names = "--only", description = "regular expression: workloads to run")
    private Pattern only = Pattern.compile(".*");

    @Option(names = "--tls", description = "clients use TLS; openssl makes the certificate")
    private boolean tls;

    @Option(
            names = "--auth",
            description = "servers that require authentication: ${COMPLETION-CANDIDATES} (default: ${DEFAULT-VALUE})")
    private Auth auth = Auth.NONE;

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
            names = "--tasks",
            description =
                    "measure the duration of single tasks instead; their names for --only are start, cluster, connections, lists, watch, leases, locks (etcd takes minutes), defragment")
    private boolean tasks;

    @Option(
            names = "--growth",
            description =
                    "measure instead how cost scales with keys, connections, watches and value size; writes testing/bench/growth.svg")
    private boolean growth;

    @Option(
            names = "--memory",
            description =
                    "measure memory and Put latency instead: idle, after a load, and while clients list 500 000 keys")
    private boolean memory;

    @Option(names = "--clients", description = "compare actd's Java client with jetcd instead, on both servers")
    private boolean clients;

    @Option(
            names = "--restart",
            description = "measure instead what 50 Go clients notice of a rolling restart of three members (needs Go)")
    private boolean restart;

    @Option(
            names = "--dns",
            description =
                    "compare DNS queries per second with CoreDNS's etcd plugin instead (needs coredns and dnsperf)")
    private boolean dns;

    private final PrintStream out = System.out;

    private enum Auth {
        NONE,
        ACTD,
        BOTH
    }

    /** Runs the benchmark; see {@code --help}. */
    public static void main(String[] args) {
        // Kills the servers if the run is interrupted.
        Runtime.getRuntime()
                .addShutdownHook(new Thread(
                        () -> ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly)));
        System.exit(new CommandLine(new Bench()).execute(args));
    }

    @Override
    public Integer call() throws Exception {
        var workDir = Files.createTempDirectory("actd-bench");
        int seconds = secondsOption.orElse(kubernetes ? 2 : 6);
        int warmUpSeconds = warmUpOption.orElse(kubernetes ? 5 : 20);
        var actdFlags = new ArrayList<>(flags);
        if (dns) actdFlags.addAll(DnsBenchmark.ACTD_FLAGS);
        if (growth) actdFlags.add("--max-connections-per-address=0");
        ServerUnderTest.Starter startActd =
                size -> ServerUnderTest.start("actd", actd, size, 23790, security(), actdFlags, workDir);
        ServerUnderTest.Starter startEtcd =
                size -> ServerUnderTest.start("etcd", etcd, size, 23890, security(), List.of(), workDir);
        if (tasks) new TaskBenchmark().compare(List.of(startActd, startEtcd), only, rounds, out);
        if (growth)
            new ScalingBenchmark(seconds, warmUpSeconds)
                    .compare(startActd, startEtcd, only, Path.of("testing/bench/growth.svg"), out);
        if (restart) RestartBenchmark.compare(startActd, startEtcd, out);
        if (tasks || growth || restart) return 0;
        if (kubernetes) KubernetesBenchmark.buildGenerator();
        try (var ours = startActd.start(members);
                var theirs = startEtcd.start(members)) {
            if (kubernetes) {
                var benchmark = new KubernetesBenchmark(workDir, warmUpSeconds, seconds, rounds);
                report(benchmark, benchmark.compare(ours, theirs, only));
                return 0;
            }
            if (dns) {
                new DnsBenchmark(seconds, rounds, warmUpSeconds).compare(ours, theirs, out);
                return 0;
            }
            if (auth != Auth.NONE) ours.enableAuth();
            if (auth == Auth.BOTH) theirs.enableAuth();
            if (clients) {
                for (var target : List.of(ours, theirs))
                    new ClientComparison(seconds, rounds, warmUpSeconds, only).compare(target, out);
                return 0;
            }
            var workloads = (members == 1 ? Workloads.all() : Workloads.cluster())
                    .stream()
                            .filter(workload -> only.matcher(workload.name()).find())
                            .toList();
            if (memory) {
                new MemoryBenchmark(workloads, seconds, out).compare(ours, theirs);
                return 0;
            }
            // Reads come first, because etcd 3.4 copies a buffer for each read, which grows with the writes.
            var reads = workloads.stream().filter(Workload::isReadOnly).toList();
            var others = workloads.stream()
                    .filter(workload -> !workload.isReadOnly())
                    .toList();
            var rows = new ArrayList<Comparison>();
            for (var phase : List.of(reads, others)) {
                System.err.println("warming up");
                for (var target : List.of(ours, theirs)) {
                    if (phase == others) Workloads.prepare(target);
                    for (var workload : phase) workload.run(target, Math.max(1, warmUpSeconds / workloads.size()));
                }
                for (var workload : phase) {
                    rows.add(Comparison.measure(workload.name(), ours, theirs, rounds, target -> {
                        target.findLeader();
                        Workloads.settle(target);
                        return workload.run(target, seconds);
                    }));
                }
            }
            print(rows);
            for (var target : List.of(ours, theirs)) {
                out.println("RSS MiB of each member of " + target.name + " at the end: " + target.residentMibOfEach());
            }
        }
        return 0;
    }

    private Security security() {
        if (kubernetes && (tls || members > 1)) return Security.MUTUAL_TLS;
        return tls ? Security.TLS : Security.NONE;
    }

    private void report(KubernetesBenchmark benchmark, List<Comparison> rows) throws IOException {
        var conditions = String.format(
                Locale.ROOT,
                "Measured on %s with %d cores, %s. Each server had %d s of warm-up for each workload; medians of %d rounds of %d s.%s",
                LocalDate.now(ZoneOffset.UTC),
                Runtime.getRuntime().availableProcessors(),
                security() == Security.NONE ? "without TLS" : "with mutual TLS",
                benchmark.warmUpSeconds(),
                benchmark.rounds(),
                benchmark.seconds(),
                flags.isEmpty() ? "" : " actd ran with `" + String.join(" ", flags) + "`.");
        var report = new KubernetesReport(members, conditions, rows);
        out.println(conditions + "\n\n" + report.table());
        if (rows.size() == KubernetesBenchmark.LOADS.size() && (members == 1 || members == 3))
            report.write(Path.of(""));
    }

    private void print(List<Comparison> rows) {
        out.println("| workload | actd /s | etcd /s | **ratio** | p50 µs actd / etcd | p99 µs actd / etcd"
                + " | server CPU µs/op actd / etcd | RSS MiB actd / etcd | failed |");
        out.println("|---|--:|--:|--:|--:|--:|--:|--:|--:|");
        for (var row : rows) {
            var a = row.ours();
            var e = row.theirs();
            out.printf(
                    Locale.ROOT,
                    "| %s | %.0f | %.0f | **%.2f** | %.0f / %.0f | %.0f / %.0f | %.1f / %.1f | %d / %d | %d / %d |%n",
                    row.workload(),
                    a.perSecond(),
                    e.perSecond(),
                    a.perSecond() / e.perSecond(),
                    a.p50Micros(),
                    e.p50Micros(),
                    a.p99Micros(),
                    e.p99Micros(),
                    a.cpuMicrosPerOp(),
                    e.cpuMicrosPerOp(),
                    a.residentMib(),
                    e.residentMib(),
                    a.failed(),
                    e.failed());
        }
    }
}
