package io.actd.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The requests of a Kubernetes API server, sent through etcd's Go client by {@code testing/bench/kubernetes-load}.
 *
 * <p>The members restart for each workload. Its first round is reported by itself, and also begins the warm-up.
 *
 * @param pki the directory of the certificates for mutual TLS
 */
record KubernetesBenchmark(Path pki, int members, SteadyState steadyState) {
    static final Path GENERATOR = Path.of("target/kubernetes-load").toAbsolutePath();
    private static final int CLIENTS = 32;
    private static final Load PREPARE = new Load("prepare", "prepare", false, 1);

    /** Those that write most are last, because they make the files larger. */
    private static final List<Load> LOADS = List.of(
            new Load("list in pages", "list", false, 1),
            new Load("RangeStream", "stream", false, 1),
            new Load("consistent read", "consistent-read", true, 1),
            new Load("watch event with prev_kv", "watch", true, 1),
            new Load("update", "update", true, 2));

    /**
     * A row of the tables, and the generator's workload for it.
     *
     * @param roundsFactor multiplies the number of rounds, if their cost varies with the store's background work
     */
    private record Load(String name, String workload, boolean writes, int roundsFactor) {}

    /** Builds the generator if it has changed. The options are those of {@code get-etcd}, to share Go's build cache. */
    static void buildGenerator() throws IOException, InterruptedException {
        var go = new ProcessBuilder(
                "go", "build", "-buildvcs=false", "-gcflags=all=-dwarf=false", "-o", GENERATOR.toString());
        go.directory(Path.of("testing/bench/kubernetes-load").toFile()).inheritIO();
        go.environment().put("CGO_ENABLED", "0");
        if (go.start().waitFor() != 0) throw new IOException("go build failed");
    }

    static Process startGenerator(
            ServerUnderTest target, ServerUnderTest.Members members, String workload, int clients, String... options)
            throws IOException {
        var urls = target.ports(members).stream().map(target::url).collect(joining(","));
        var generator = new ProcessBuilder(
                GENERATOR.toString(), "-endpoints=" + urls, "-workload=" + workload, "-clients=" + clients);
        generator.command().addAll(List.of(options));
        return generator.redirectError(ProcessBuilder.Redirect.INHERIT).start();
    }

    void compare(ServerUnderTest ours, ServerUnderTest theirs, Pattern only, ResultsFile results) throws Exception {
        int seconds = steadyState.seconds();
        for (var load : LOADS) {
            if (!only.matcher(load.name()).find()) continue;
            var first = new Comparison(load.name(), firstRound(load, ours), firstRound(load, theirs), seconds + " s");
            var steady = new SteadyState(
                            seconds, steadyState.rounds() * load.roundsFactor(), steadyState.maxWarmUpSeconds())
                    .compare(load.name(), () -> laterRound(load, ours), () -> laterRound(load, theirs));
            results.add("kubernetes-" + members + "-steady", steady.table());
            results.add("kubernetes-" + members + "-first", first.table());
        }
    }

    private Sample firstRound(Load load, ServerUnderTest target) throws IOException, InterruptedException {
        measure(start(PREPARE, target, false), target, true);
        target.restartAll();
        return measure(start(load, target, false), target, false).print(load.name() + " after a start", target.name);
    }

    /** Compacts the writes of the previous round meanwhile. */
    private Sample laterRound(Load load, ServerUnderTest target) throws IOException, InterruptedException {
        return measure(start(load, target, load.writes()), target, true).print(load.name(), target.name);
    }

    private Process start(Load load, ServerUnderTest target, boolean compact) throws IOException {
        return startGenerator(
                target,
                ServerUnderTest.Members.ALL,
                load.workload(),
                CLIENTS,
                "-pki=" + (target.tls ? pki : ""),
                "-seconds=" + steadyState.seconds(),
                "-compact=" + compact);
    }

    /**
     * Runs a generator's load, and then waits until the server is idle, so that it does not slow down the other.
     *
     * @param untilIdle whether the work after the last response counts
     */
    static Sample measure(Process generator, ServerUnderTest target, boolean untilIdle)
            throws IOException, InterruptedException {
        try (BufferedReader output = generator.inputReader(UTF_8)) {
            output.readLine(); // the clients are connected
            var usage = target.usage();
            generator.getOutputStream().close();
            var lines = output.lines().toList();
            if (generator.waitFor() != 0) throw new IOException("the load generator failed on " + target.name);
            var underLoad = usage.totals();
            usage.awaitIdle();
            return parse(lines, untilIdle ? usage.totals() : underLoad);
        }
    }

    /**
     * Reads the generator's result: the elapsed seconds and the failures, then one latency in microseconds per line.
     */
    static Sample parse(List<String> lines, ResourceUsage.Totals used) {
        var totals = lines.getFirst().split(" ", -1);
        var micros = lines.stream().skip(1).mapToLong(Long::parseLong).toArray();
        return Sample.of(micros, Double.parseDouble(totals[0]), used, Long.parseLong(totals[1]));
    }
}
