package io.actd.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The requests of a Kubernetes API server, sent through etcd's Go client by {@code testing/bench/kubernetes-load}.
 *
 * @param pki the directory of the certificates for mutual TLS
 * @param warmUpSeconds for each workload and server
 */
record KubernetesBenchmark(Path pki, int warmUpSeconds, int seconds, int rounds) {
    private static final Path GENERATOR = Path.of("target/kubernetes-load").toAbsolutePath();
    private static final Load PREPARE = new Load("prepare", "prepare", 16);

    /** Create is last, because it makes the store larger. */
    static final List<Load> LOADS = List.of(
            new Load("list in pages of 500", "list", 64),
            new Load("RangeStream, 8 clients", "stream", 8),
            new Load("RangeStream, 32 clients", "stream", 32),
            new Load("32 watchers, 1 000 updates/s", "watch", 32),
            new Load("consistent read from the cache", "consistent-read", 64),
            new Load("update by compare-and-swap", "update", 64),
            new Load("create", "create", 64));

    /** A row of the table, and the generator's options for it. */
    record Load(String name, String workload, int clients) {}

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

    List<Comparison> compare(ServerUnderTest ours, ServerUnderTest theirs, Pattern only) throws Exception {
        var rows = new ArrayList<Comparison>();
        for (var load : LOADS) {
            if (!only.matcher(load.name()).find()) continue;
            for (var target : List.of(ours, theirs)) {
                run(PREPARE, target, 0);
                if (warmUpSeconds > 0) run(load, target, warmUpSeconds);
            }
            rows.add(Comparison.measure(load.name(), ours, theirs, rounds, target -> run(load, target, seconds)));
        }
        return rows;
    }

    private Sample run(Load load, ServerUnderTest target, int runSeconds) throws IOException, InterruptedException {
        var generator = startGenerator(
                target,
                ServerUnderTest.Members.ALL,
                load.workload(),
                load.clients(),
                "-pki=" + (target.tls ? pki : ""),
                "-seconds=" + runSeconds);
        try (BufferedReader output = generator.inputReader(UTF_8)) {
            output.readLine(); // the clients are connected
            double cpuBefore = target.cpuSeconds();
            generator.getOutputStream().close();
            var lines = output.lines().toList();
            if (generator.waitFor() != 0) throw new IOException(load.name() + " failed on " + target.name);
            long residentMib = target.residentMib();
            target.awaitIdle(); // deferred work counts for this server, and must not slow down the other
            return parse(lines, target.cpuSeconds() - cpuBefore, residentMib);
        }
    }

    /** Reads the generator's result: the elapsed seconds and the failures, then one latency in microseconds per line. */
    static Sample parse(List<String> lines, double cpuSeconds, long residentMib) {
        var totals = lines.getFirst().split(" ", -1);
        var micros = lines.stream().skip(1).mapToLong(Long::parseLong).toArray();
        return Sample.of(micros, Double.parseDouble(totals[0]), cpuSeconds, residentMib, Long.parseLong(totals[1]));
    }
}
