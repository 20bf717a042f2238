package io.actd.bench;

import com.google.common.collect.Iterables;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Compares actd with etcd in one run. {@code RESULTS.md} describes the method. */
@Command(
        name = "testing/bench/run",
        mixinStandardHelpOptions = true,
        description =
                "Benchmarks actd side by side with etcd, and replaces the measured rows in testing/bench/RESULTS.md.")
public final class Bench implements Callable<Integer> {
    @Option(names = "--actd", description = "actd's launcher (default: ${DEFAULT-VALUE})", defaultValue = "bin/actd")
    private String actd = "";

    @Option(
            names = "--etcd",
            description = "etcd's binary, which testing/bench/get-etcd builds (default: ${DEFAULT-VALUE})",
            defaultValue = "target/etcd-3.7.5/etcd")
    private String etcd = "";

    @Option(
            names = "--members",
            description =
                    "with --breadth, --kubernetes or --standby: members of each cluster (default: ${DEFAULT-VALUE})")
    private int members = 1;

    @Option(names = "--baseline", description = "the launcher of another build of actd, which runs instead of etcd")
    private Optional<String> baseline = Optional.empty();

    @Option(
            names = "--compare",
            paramLabel = "LAUNCHER",
            description = "run --breadth on three members, with this earlier build instead of etcd")
    private Optional<String> earlierBuild = Optional.empty();

    @Option(
            names = "--no-write",
            description =
                    "only print the results; implied by --baseline," + " --flag, --tls, and other than 1 or 3 members")
    private boolean noWrite;

    @Option(
            names = "--seconds",
            description = "of a round (default: with --breadth 1, --kubernetes 10, --fairness 6, --start 6 for idle, 30"
                    + " for cluster and 60 for ordinary), or of a step of --overload (default: 10) or"
                    + " --large (default: that of --compaction-seconds)")
    private Optional<Integer> secondsOption = Optional.empty();

    @Option(
            names = "--rounds",
            description = "measured rounds (default: with --breadth 3 passes; with --failures 1; with --start 3;"
                    + " with --kubernetes 1, and twice as many of update)")
    private Optional<Integer> roundsOption = Optional.empty();

    @Option(
            names = "--runs",
            description = "repeat everything on new members, and report the medians (default:"
                    + " ${DEFAULT-VALUE}); for --breadth, --kubernetes, --start, --standby, --sizes, --large,"
                    + " --overload and --round-trips")
    private int runs = 1;

    @Option(
            names = "--warm-up",
            description = "most seconds of warm-up for each workload (default: with --kubernetes 60,"
                    + " and twice that for a cluster; with --fairness 3; with --failures 45;"
                    + " with --overload 60; with --large that of --compaction-seconds)")
    private Optional<Integer> warmUpOption = Optional.empty();

    @Option(names = "--only", description = "regular expression: workloads to run")
    private Pattern only = Pattern.compile(".*");

    @Option(
            names = "--tls",
            description = "with --kubernetes or --breadth: use mutual TLS on the client and peer ports;"
                    + " with --breadth the clients also log in")
    private boolean tls;

    @Option(
            names = "--flag",
            description = "an additional flag for actd; with --baseline bin/actd the table shows what it costs")
    private List<String> flags = List.of();

    @Option(names = "--breadth", description = "measure every kind of call and tool, cold and warm (needs Go)")
    private boolean breadth;

    @Option(names = "--scale", description = "with --breadth: multiplies the sizes of values and of sets of keys")
    private double scale = 1;

    @Option(
            names = "--kubernetes",
            description = "measure the load of a Kubernetes API server, with etcd's Go"
                    + " client (needs Go), after a start and in the steady state")
    private boolean kubernetes;

    @Option(
            names = "--start",
            description = "measure new members (needs Go). --only selects from idle (start time"
                    + " and RSS of one), cluster (CPU time of three idle members) and ordinary (240"
                    + " requests a second on three)")
    private boolean start;

    @Option(
            names = "--fairness",
            description = "measure a modest client beside aggressors, on three members (needs Go)."
                    + " --only selects from none, small-puts, events, lists, watches, undo, connections,"
                    + " large-puts and leases. A full run rewrites its section in testing/bench/RESULTS.md")
    private boolean fairness;

    @Option(
            names = "--overload",
            description = "measure what three members serve when they are offered more than their peak rate"
                    + " (needs Go, taskset and two cores)")
    private boolean overload;

    @Option(
            names = "--multiples",
            split = ",",
            description = "with --overload: the offered multiples of the peak rate (default: 0.5,1,2,4,8)")
    private List<Double> multiples = List.of(0.5, 1.0, 2.0, 4.0, 8.0);

    @Option(names = "--round-trips", description = "count the round trips between three members for which a call waits")
    private boolean roundTrips;

    @Option(
            names = "--failures",
            description = "measure what clients notice of the faults of one member (needs root, Go, nft"
                    + " and loop devices). --only selects from silent, cut-off, send-only, receive-only, slow,"
                    + " hanging-disk, full-disk, stopped, killed and damaged-store, each with -leader or -follower,"
                    + " and flapping-follower")
    private boolean failures;

    @Option(
            names = "--servers",
            split = ",",
            description = "with --failures, --fairness, --sizes, --large or --overload: which of actd, etcd and"
                    + " baseline to run (default: actd and the other one)")
    private List<String> servers = List.of();

    @Option(
            names = "--standby",
            arity = "0..1",
            fallbackValue = "500000x2048",
            paramLabel = "KEYSxBYTES",
            description = "measure a standby of etcd. --only selects from follow (against etcdctl"
                    + " make-mirror) and takeover (against an import, with a store of ${FALLBACK-VALUE})")
    private Optional<StoreSize> standby = Optional.empty();

    @Option(
            names = "--memory",
            paramLabel = "MINUTES",
            description = "run three members of actd and a standby in cgroups under the requests of a"
                    + " Kubernetes API server (needs root); fails if a request fails, the leader changes, or memory,"
                    + " disk space, files or threads still grow at the end. Warm-up takes up to an hour,"
                    + " so use 120")
    private Optional<Integer> memoryMinutes = Optional.empty();

    @Option(names = "--limit-mib", description = "with --memory: the limit of each cgroup (default: ${DEFAULT-VALUE})")
    private int limitMib = 384;

    @Option(
            names = "--sizes",
            split = ",",
            paramLabel = "KEYSxBYTES",
            description = "measure one member with a store of each of these sizes, such as 1000000x2048,"
                    + " and add the results to docs/operations/sizing.md. --only selects rows")
    private List<StoreSize> sizes = List.of();

    @Option(
            names = "--large",
            arity = "0..1",
            fallbackValue = "60000x20000",
            paramLabel = "KEYSxBYTES",
            description = "measure three members with a large store (default: ${FALLBACK-VALUE}) under"
                    + " updates, through compactions, a kill and a new member (needs Go)")
    private Optional<StoreSize> large = Optional.empty();

    @Option(
            names = "--history",
            description = "with --large: old revisions for each key, which the fill writes and the compactions"
                    + " keep; with 1, half of the store is history (default: 0)")
    private double history;

    @Option(
            names = "--down-seconds",
            description = "with --large: how long the killed follower stays down (default: ${DEFAULT-VALUE})")
    private int downSeconds = 45;

    @Option(
            names = "--no-disk-check",
            description = "with --large: start even if the disk could not hold the stores without compression")
    private boolean noDiskCheck;

    @Option(names = "--rate", description = "updates per second (default: with --large 500, with --memory 200)")
    private Optional<Integer> rate = Optional.empty();

    @Option(
            names = "--compaction-seconds",
            description = "the time between two compactions (default: with --large 30, with --memory 300)")
    private Optional<Integer> compactionSeconds = Optional.empty();

    @Option(names = "--dir", description = "where the members' data and logs are kept (default: ${DEFAULT-VALUE})")
    private Path directory = Path.of(System.getProperty("java.io.tmpdir"));

    private final PrintStream out = System.out;

    /** Runs the benchmark; see {@code --help}. */
    public static void main(String[] args) {
        var commandLine = new CommandLine(new Bench()).registerConverter(StoreSize.class, StoreSize::parse);
        System.exit(commandLine.execute(args));
    }

    @Override
    public Integer call() throws Exception {
        if (earlierBuild.isPresent()) {
            baseline = earlierBuild;
            members = 3;
            breadth = true;
        } else if (!selectsBenchmark()) {
            System.err.println("select a benchmark, such as --kubernetes; --help lists them");
            return 2;
        }
        var known = List.of("actd", other());
        if (!known.containsAll(servers)) {
            System.err.println("--servers selects from " + String.join(", ", known));
            return 2;
        }
        var workDir = Files.createTempDirectory(directory.toAbsolutePath(), "actd-bench");
        Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(workDir)));
        var selected = known.stream().filter(this::runs).toList();
        if (breadth) {
            measureBreadth(workDir);
            return 0;
        }
        if (large.isPresent()) return measureLarge(large.get(), selected, workDir) ? 0 : 1;
        if (overload) {
            var benchmark = new OverloadBenchmark(warmUpOption.orElse(60), secondsOption.orElse(10), multiples);
            var section = runs(other()) ? Optional.of("overload") : Optional.<String>empty();
            return alternate(section, benchmark, benchmark.describe(), selected, workDir) ? 0 : 1;
        }
        if (roundTrips) {
            var benchmark = new RoundTripBenchmark();
            var section = runs(other()) ? Optional.of("round-trips") : Optional.<String>empty();
            return alternate(section, benchmark, benchmark.describe(), selected, workDir) ? 0 : 1;
        }
        if (failures) return measureFailures(selected, workDir) ? 0 : 1;
        if (!sizes.isEmpty()) {
            measureSizes(workDir);
            return 0;
        }
        if (memoryMinutes.isPresent()) {
            var benchmark = new MemoryBenchmark(
                    memoryMinutes.get(),
                    limitMib,
                    rate.orElse(200),
                    Duration.ofSeconds(compactionSeconds.orElse(300)),
                    out);
            return benchmark.run(actd, flags, workDir) ? 0 : 1;
        }
        ServerUnderTest.Starter startActd =
                size -> new ServerUnderTest("actd", size, usesTls(), workDir).start(actd, flags);
        ServerUnderTest.Starter startEtcd =
                size -> new ServerUnderTest(other(), size, usesTls(), workDir).start(baseline.orElse(etcd), List.of());
        if (kubernetes || start || fairness) KubernetesBenchmark.buildGenerator();
        boolean hasSection = baseline.isEmpty() && flags.isEmpty() && !tls && (members == 1 || members == 3);
        var results = new ResultsFile(Path.of(""), hasSection && !noWrite);
        if (fairness) {
            compareFairness(startActd, startEtcd, results);
        } else if (standby.isPresent()) {
            measureStandby(standby.get(), workDir, results);
        } else {
            for (int run = 0; run < runs; run++) {
                if (start) compareNewMembers(new StartBenchmark(startActd, startEtcd), results);
                else compareLoads(startActd, startEtcd, workDir, results);
            }
        }
        results.summarize();
        results.print(out);
        return 0;
    }

    private boolean selectsBenchmark() {
        return breadth
                || kubernetes
                || start
                || fairness
                || overload
                || roundTrips
                || failures
                || standby.isPresent()
                || large.isPresent()
                || memoryMinutes.isPresent()
                || !sizes.isEmpty();
    }

    private void compareNewMembers(StartBenchmark benchmark, ResultsFile results) throws Exception {
        if (only.matcher("idle").find()) {
            results.add("start-idle", benchmark.idleMember(roundsOption.orElse(3), secondsOption.orElse(6)));
        }
        if (only.matcher("cluster").find()) {
            results.add("start-idle-cluster", benchmark.idleCluster(secondsOption.orElse(30)));
        }
        if (only.matcher("ordinary").find()) {
            for (var row : benchmark.ordinaryLoad(secondsOption.orElse(60))) results.add("start-puts", row);
        }
    }

    private void compareLoads(
            ServerUnderTest.Starter startActd, ServerUnderTest.Starter startEtcd, Path workDir, ResultsFile results)
            throws Exception {
        try (var ours = startActd.start(members);
                var theirs = startEtcd.start(members)) {
            new KubernetesBenchmark(workDir, members, steadyState(10, 1, members == 1 ? 60 : 120))
                    .compare(ours, theirs, only, results);
        }
    }

    /**
     * Kills the members and load generators, even if the run was interrupted, and deletes their data but not their
     * logs.
     */
    private static void cleanUp(Path workDir) {
        var processes = ProcessHandle.current().descendants().toList();
        processes.forEach(ProcessHandle::destroyForcibly);
        processes.forEach(process ->
                process.onExit().completeOnTimeout(process, 1, TimeUnit.MINUTES).join());
        // The main thread may be deleting the same directories.
        var remove = new ProcessBuilder("sh", "-c", "rm -rf \"$0\"/*/; rmdir \"$0\"", workDir.toString());
        try {
            remove.start().waitFor();
        } catch (IOException | InterruptedException e) {
            System.err.println("cannot clean up " + workDir + ": " + e);
        }
    }

    /** The name of the server that actd is compared with. */
    private String other() {
        return baseline.isPresent() ? "baseline" : "etcd";
    }

    private boolean runs(String server) {
        return servers.isEmpty() || servers.contains(server);
    }

    private String launcher(String server) {
        return server.equals("actd") ? actd : baseline.orElse(etcd);
    }

    private List<String> flags(String server) {
        return server.equals("actd") ? flags : List.of();
    }

    private boolean measureLarge(StoreSize size, List<String> names, Path workDir) throws Exception {
        int period = compactionSeconds.orElse(30);
        var settings = new LargeRun.Settings(
                size,
                history,
                rate.orElse(500),
                period,
                warmUpOption.orElse(period),
                secondsOption.orElse(period),
                downSeconds);
        long freeBytes = LargeRun.freeBytes(workDir);
        out.printf(
                Locale.ROOT,
                "Without compression, the run needs about %.1f GB in %s, where %.1f GB are free.%n",
                settings.neededDiskBytes() / 1e9,
                workDir,
                freeBytes / 1e9);
        if (freeBytes < settings.neededDiskBytes() && !noDiskCheck) {
            System.err.println("choose another --dir, a smaller store, or --no-disk-check");
            return false;
        }
        var section = Optional.of(runs(other()) ? "large" : "large-actd");
        return alternate(section, LargeRun.benchmark(settings), settings.describe(), names, workDir);
    }

    /** Returns whether all runs were complete. Writes the section, if there is one, after each round. */
    private boolean alternate(
            Optional<String> section,
            AlternatingRuns.Benchmark benchmark,
            String conditions,
            List<String> names,
            Path workDir)
            throws IOException, InterruptedException {
        KubernetesBenchmark.buildGenerator();
        var results = new ResultsFile(Path.of(""), runs("actd") && baseline.isEmpty() && flags.isEmpty() && !noWrite);
        var selected = names.stream()
                .map(name -> new AlternatingRuns.Server(name, launcher(name), flags(name)))
                .toList();
        var alternation = new AlternatingRuns(selected, workDir, out);
        for (int run = 0; run < runs; run++) {
            alternation.runRound(benchmark);
            if (section.isPresent()) results.replace(section.get(), alternation.report(conditions));
        }
        out.print(alternation.report(conditions));
        return !alternation.hasFailed();
    }

    /** Returns whether all selected faults were measured. */
    private boolean measureFailures(List<String> names, Path workDir) throws Exception {
        var faults = FailureRow.select(only);
        if (faults.isEmpty()) {
            System.err.println("--only matches no fault");
            return false;
        }
        KubernetesBenchmark.buildGenerator();
        var report = new FailureReport(other(), out);
        var benchmark = new FailureBenchmark(faults, Duration.ofSeconds(warmUpOption.orElse(45)), workDir, report, out);
        boolean complete = true;
        try {
            for (int round = 0; round < roundsOption.orElse(1); round++) {
                for (var name : round % 2 == 0 ? names : names.reversed()) {
                    complete &= benchmark.run(name, launcher(name), flags(name));
                }
            }
        } finally {
            report.write(Path.of(""), baseline.isEmpty() && flags.isEmpty() && !noWrite);
        }
        return complete;
    }

    private void measureSizes(Path workDir) throws Exception {
        boolean writes = baseline.isEmpty() && flags.isEmpty() && !noWrite;
        var results = new StoreSizeResults(Path.of(""), writes);
        for (var size : Iterables.concat(Collections.nCopies(runs, sizes))) {
            for (var name : List.of("actd", other())) {
                if (!runs(name)) continue;
                var allFlags = new ArrayList<>(List.of(size.quotaFlag()));
                allFlags.addAll(flags(name));
                try (var server = new ServerUnderTest(name, 1, false, workDir)) {
                    server.start(launcher(name), allFlags);
                    new StoreSizeBenchmark(server, launcher(name), size, only, results).run();
                }
            }
        }
        new ResultsFile(Path.of(""), writes).summarize();
        out.print("\n" + results.tables(other()));
        ServerUnderTest.delete(workDir);
    }

    /** The options, with these defaults. */
    private SteadyState steadyState(int seconds, int rounds, int maxWarmUpSeconds) {
        return new SteadyState(
                secondsOption.orElse(seconds), roundsOption.orElse(rounds), warmUpOption.orElse(maxWarmUpSeconds));
    }

    private void measureBreadth(Path workDir) throws Exception {
        KubernetesBenchmark.buildGenerator();
        var length = Duration.ofSeconds(secondsOption.orElse(1));
        var benchmark = new BreadthBenchmark(members, roundsOption.orElse(3), length, scale, tls, only, workDir);
        // A mean of some rows would replace that of all.
        boolean whole = only.pattern().equals(".*") && scale == 1;
        boolean hasSection = baseline.isEmpty() && flags.isEmpty() && whole && (members == 1 || (members == 3 && !tls));
        var results = new ResultsFile(Path.of(""), hasSection && !noWrite);
        for (int run = 0; run < runs; run++) {
            var ours = benchmark.run(new AlternatingRuns.Server("actd", actd, flags));
            var theirs = benchmark.run(new AlternatingRuns.Server(other(), launcher(other()), List.of()));
            for (var row : BreadthBenchmark.compare(ours, theirs)) {
                results.add("breadth-" + (tls ? "tls" : members), row);
            }
        }
        results.summarize();
        results.print(out);
    }

    private void compareFairness(
            ServerUnderTest.Starter startActd, ServerUnderTest.Starter startEtcd, ResultsFile results)
            throws IOException, InterruptedException {
        var benchmark = new FairnessBenchmark(warmUpOption.orElse(3), secondsOption.orElse(6), only);
        var report = new FairnessReport(
                runs("actd") ? benchmark.run(startActd) : FairnessBenchmark.Results.NONE,
                runs(other()) ? benchmark.run(startEtcd) : FairnessBenchmark.Results.NONE);
        var section = String.format(
                Locale.ROOT,
                "\nEach row is one run of %d s, after %d s of warm-up.\n\n%s\n",
                benchmark.seconds(),
                benchmark.warmUpSeconds(),
                report.tables());
        out.print(section);
        if (report.isComplete()) results.replace("fairness", section);
    }

    private void measureStandby(StoreSize size, Path workDir, ResultsFile results) throws Exception {
        var benchmark = new StandbyBenchmark(actd, etcd, members, workDir);
        for (int run = 0; run < runs; run++) {
            if (only.matcher("follow").find()) {
                results.add("standby-follow", benchmark.follow(warmUpOption.orElse(15), secondsOption.orElse(10)));
            }
            if (only.matcher("takeover").find()) results.add("standby-takeover", benchmark.takeover(size));
        }
    }

    private boolean usesTls() {
        return kubernetes && tls;
    }
}
