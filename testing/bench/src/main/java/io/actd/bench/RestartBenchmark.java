package io.actd.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintStream;
import java.util.Locale;
import java.util.regex.Pattern;

/** A rolling restart of three members, while 50 of etcd's Go clients write ({@code kubernetes-load/restart.go}). */
final class RestartBenchmark {
    private static final int MEMBERS = 3;
    private static final int CLIENTS = 50;

    /** Lets the clients reconnect to a restarted member, which gRPC delays with a backoff. */
    private static final long PAUSE_MILLIS = 5000;

    private record Result(long writes, long failures, long missedEvents, long clusterGapMillis, long clientGapMillis) {
        static Result parse(String line) {
            var numbers = Pattern.compile(" ")
                    .splitAsStream(line)
                    .mapToLong(Long::parseLong)
                    .toArray();
            return new Result(numbers[0], numbers[1], numbers[2], numbers[3], numbers[4]);
        }
    }

    private RestartBenchmark() {}

    static void compare(ServerUnderTest.Starter actd, ServerUnderTest.Starter etcd, PrintStream out)
            throws IOException, InterruptedException {
        var ours = run(actd);
        var theirs = run(etcd);
        out.println("| | actd | etcd | ratio |\n|---|--:|--:|--:|");
        out.printf(Locale.ROOT, "| writes | %d | %d | |%n", ours.writes(), theirs.writes());
        out.printf(Locale.ROOT, "| failed requests | %d | %d | |%n", ours.failures(), theirs.failures());
        out.printf(Locale.ROOT, "| missed events | %d | %d | |%n", ours.missedEvents(), theirs.missedEvents());
        printGap(out, "of one client", ours.clientGapMillis(), theirs.clientGapMillis());
        printGap(out, "of all clients", ours.clusterGapMillis(), theirs.clusterGapMillis());
    }

    private static void printGap(PrintStream out, String whose, long ours, long theirs) {
        out.printf(
                Locale.ROOT,
                "| longest gap between writes %s, ms | %d | %d | %.2f |%n",
                whose,
                ours,
                theirs,
                (double) ours / theirs);
    }

    private static Result run(ServerUnderTest.Starter starter) throws IOException, InterruptedException {
        try (var target = starter.start(MEMBERS)) {
            var generator = KubernetesBenchmark.startGenerator(target, ServerUnderTest.Members.ALL, "restart", CLIENTS);
            try (var output = generator.inputReader(UTF_8)) {
                output.readLine(); // the clients write
                for (int member = 0; member < MEMBERS; member++) {
                    target.restart(member);
                    Thread.sleep(PAUSE_MILLIS);
                }
                generator.getOutputStream().close();
                if (generator.waitFor() != 0) throw new IOException("the clients failed on " + target.name);
                return Result.parse(output.readLine());
            }
        }
    }
}
