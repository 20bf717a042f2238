package io.actd.bench;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Compares actd's DNS server with CoreDNS's etcd plugin on etcd. Both have the same keys, and {@code dnsperf} asks. */
final class DnsBenchmark {
    private static final int ACTD_PORT = 23753;
    private static final int COREDNS_PORT = 23853;
    private static final int SERVICES = 1000;
    private static final int INSTANCES = 3;

    static final List<String> ACTD_FLAGS =
            List.of("--listen-dns-urls=udp://127.0.0.1:" + ACTD_PORT, "--dns-coredns-prefix=/skydns/");

    private record Server(int port, DoubleSupplier cpuSeconds) {}

    private final int seconds;
    private final int rounds;
    private final int warmUpSeconds;

    DnsBenchmark(int seconds, int rounds, int warmUpSeconds) {
        this.seconds = seconds;
        this.rounds = rounds;
        this.warmUpSeconds = warmUpSeconds;
    }

    void compare(ServerUnderTest actd, ServerUnderTest etcd, PrintStream out) throws Exception {
        register(actd);
        register(etcd);
        var dir = etcd.newDirectory();
        var corefile =
                Files.writeString(dir.resolve("Corefile"), """
                actd.internal:%d {
                    bind 127.0.0.1
                    etcd {
                        endpoint %s
                    }
                }
                """.formatted(COREDNS_PORT, etcd.url(etcd.leaderPort())));
        var command = List.of("coredns", "-conf", corefile.toString());
        try (var coreDns = new ExternalMember(command, Map.of(), dir.resolve("coredns.log"))) {
            var version = Polling.await("CoreDNS starts", Duration.ofSeconds(30), () -> coreDns.log()
                    .find(line -> line.startsWith("CoreDNS-")));
            out.println("| query | actd /s | " + version + " on etcd /s | **ratio** | server CPU µs/query | failed |");
            out.println("|---|--:|--:|--:|--:|--:|");
            var ours = new Server(ACTD_PORT, actd::cpuSeconds);
            var theirs = new Server(COREDNS_PORT, () -> etcd.cpuSeconds() + cpuSeconds(coreDns));
            for (var type : List.of("A", "SRV")) {
                var names = IntStream.range(0, SERVICES).mapToObj(i -> "s" + i + ".actd.internal " + type);
                var queries = Files.write(dir.resolve(type), names.toList());
                for (var server : List.of(ours, theirs)) run(server, queries, Math.max(1, warmUpSeconds / 2));
                var row = Comparison.measure(
                        type, actd, etcd, rounds, target -> run(target == actd ? ours : theirs, queries, seconds));
                out.printf(
                        Locale.ROOT,
                        "| %s | %.0f | %.0f | **%.1f** | %.0f / %.0f | %d / %d |%n",
                        type,
                        row.ours().perSecond(),
                        row.theirs().perSecond(),
                        row.ratio(Sample::perSecond),
                        row.ours().cpuMicrosPerOp(),
                        row.theirs().cpuMicrosPerOp(),
                        row.ours().failed(),
                        row.theirs().failed());
            }
        }
    }

    private static double cpuSeconds(ExternalMember process) {
        var used =
                ProcessHandle.of(process.pid()).flatMap(handle -> handle.info().totalCpuDuration());
        return used.orElseThrow().toMillis() / 1e3;
    }

    private static void register(ServerUnderTest target) {
        try (var client = target.client(1)) {
            for (int i = 0; i < SERVICES * INSTANCES; i++) {
                var put = PutRequest.newBuilder()
                        .setKey(copyFromUtf8("/skydns/internal/actd/s%d/i%d".formatted(i / INSTANCES, i % INSTANCES)))
                        .setValue(copyFromUtf8("{\"host\":\"10.0.%d.%d\",\"port\":80}".formatted(i / 256, i % 256)));
                client.await(KVGrpc.getPutMethod(), put.build());
            }
        }
    }

    /** Keeps 100 queries in flight. Only responses with NOERROR count; the sample has no latencies. */
    private static Sample run(Server server, Path queries, int seconds) throws IOException {
        double cpuBefore = server.cpuSeconds().getAsDouble();
        var process = new ProcessBuilder(
                        "dnsperf", "-s127.0.0.1", "-p" + server.port(), "-d" + queries, "-l" + seconds, "-q100")
                .redirectErrorStream(true)
                .start();
        var output = new String(process.getInputStream().readAllBytes(), UTF_8);
        double answered = figure(output, "NOERROR");
        long failed = (long) (figure(output, "Queries sent:") - answered);
        double cpuMicros = (server.cpuSeconds().getAsDouble() - cpuBefore) * 1e6 / answered;
        return new Sample(answered / figure(output, "Run time (s):"), 0, 0, 0, cpuMicros, 0, failed);
    }

    private static double figure(String output, String label) throws IOException {
        var matcher = Pattern.compile(Pattern.quote(label) + " +([\\d.]+)").matcher(output);
        if (!matcher.find()) throw new IOException("dnsperf said: " + output);
        return Double.parseDouble(matcher.group(1));
    }
}
