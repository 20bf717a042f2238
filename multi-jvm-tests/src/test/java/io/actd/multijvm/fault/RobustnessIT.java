package io.actd.multijvm.fault;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.ClusterExtension;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.multijvm.cluster.FaultCluster;
import io.actd.multijvm.cluster.FaultInjector;
import io.actd.multijvm.server.ExternalCommand;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.testkit.LogLines;
import io.actd.testkit.Programs;
import io.actd.testkit.TestSize;
import io.actd.testkit.fault.Fault;
import io.actd.testkit.fault.Fault.Kind;
import io.actd.testkit.fault.Fault.Target;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Lets etcd's robustness tests judge three members under faults. The program in {@code testing/robustness} runs their
 * traffic and their validation, and describes how it takes turns with this class.
 */
@Tag("slow")
class RobustnessIT {
    private static final int REVISIONS_PER_STEP = TestSize.of(20, 50);

    /** At full size, the rate of the suite's medium profile. */
    private static final int CALLS_PER_SECOND = TestSize.of(60, 200);

    /** Longer than the program's own limit, so that it can report a validation that hangs. */
    private static final Duration VALIDATION_TIMEOUT = Duration.ofMinutes(15);

    /** The lines that the program also prints if all is well, and those that only say where a check is. */
    private static final Pattern USUAL_OUTPUT =
            Pattern.compile("\\t(DEBUG|INFO)\\t|^=== RUN|^waiting for|Error Trace:|\\.go:\\d+:?\\s*$");

    /** The first member is never replaced, so it has the whole log. */
    private static final List<Fault> FAULTS = List.of(
            new Fault(Kind.KILL, Target.LEADER),
            new Fault(Kind.ISOLATE, Target.LEADER),
            new Fault(Kind.ISOLATE, Target.FOLLOWER),
            new Fault(Kind.MEMBER_REPLACED, Target.THIRD),
            new Fault(Kind.MOVE_LEADER, Target.FOLLOWER));

    @RegisterExtension
    static final ClusterExtension CLUSTER = ClusterExtension.perTest();

    private Process suite;
    private LogLines output;

    @BeforeAll
    static void build() {
        Programs.require("go");
        var result = ExternalCommand.run(List.of("../testing/robustness/build"), Map.of(), "");
        assertEquals(0, result.exitCode(), result::all);
    }

    static Stream<Arguments> runs() {
        return LongStream.range(FaultCluster.seed(), FaultCluster.seed() + FaultCluster.times(TestSize.of(1, 2)))
                .mapToObj(seed -> Arguments.of(seed % 2 == 0 ? "kubernetes" : "etcd", seed));
    }

    @ParameterizedTest(name = "{0} traffic, seed {1}")
    @MethodSource("runs")
    void faultsInRandomOrder_historyPassesEtcdsValidation(String traffic, long seed, FaultCluster cluster)
            throws IOException, InterruptedException {
        cluster.withProxies().start(3);
        var directory = Files.createDirectories(Path.of("target", "robustness", traffic + "-" + seed));
        var logFile = directory.resolve("output.log");
        suite = new ProcessBuilder(
                        "../target/robustness",
                        "-test.v",
                        "-endpoints=" + cluster.endpoints(),
                        "-traffic=" + traffic,
                        "-rate=" + CALLS_PER_SECOND,
                        "-report=" + directory.resolve("report"))
                .redirectErrorStream(true)
                .redirectOutput(logFile.toFile())
                .start();
        output = LogLines.of(logFile);
        try {
            try (var input = new PrintWriter(suite.outputWriter(), true)) {
                awaitOutput("waiting for the faults");
                injectFaults(cluster, new Random(seed));
                input.println();
                awaitOutput("waiting for the log");
                writeLog(cluster.member(0), input);
            }
            assertTrue(suite.waitFor(VALIDATION_TIMEOUT), "the validation has ended");
            assertEquals(0, suite.exitValue(), () -> errors() + "\nsee " + logFile);
        } finally {
            suite.destroyForcibly();
        }
    }

    private void injectFaults(FaultCluster cluster, Random random) {
        var injector = new FaultInjector(cluster, random);
        var faults = new ArrayList<>(FAULTS);
        Collections.shuffle(faults, random);
        awaitWrites(cluster.members());
        for (var fault : faults) {
            injector.inject(fault);
            awaitWrites(cluster.members().stream().filter(injector::isHealthy).toList());
            injector.heal();
            awaitWrites(cluster.members());
        }
    }

    private void awaitWrites(List<ClusterMember> members) {
        long target = members.stream().mapToLong(RobustnessIT::revision).max().orElseThrow() + REVISIONS_PER_STEP;
        for (var member : members) {
            Await.pollSlowly(member + " reaches revision " + target, () -> {
                assertRuns();
                return Optional.of(revision(member)).filter(revision -> revision >= target);
            });
        }
    }

    private static long revision(ClusterMember member) {
        return member.awaitStatus().getHeader().getRevision();
    }

    /** Reads the commands from a member that was not replaced. The first entry of a log is never a client's. */
    private void writeLog(ClusterMember member, PrintWriter input) {
        try (var client = member.connect()) {
            Await.retry("it has applied all entries", () -> client.get("any"));
            for (long index = 1; ; ) {
                var request = ReadLogRequest.newBuilder().setAfterIndex(index).build();
                var page = Await.retry("a page", () -> client.call(ExtensionGrpc.getReadLogMethod(), request));
                assertEquals(index, page.getAfterIndex(), "the member has the whole log");
                if (page.getEntriesCount() == 0) return;
                for (var entry : page.getEntriesList()) {
                    if (entry.getConfChange()) continue;
                    input.println(Base64.getEncoder()
                            .encodeToString(entry.getPayload().toByteArray()));
                }
                index += page.getEntriesCount();
            }
        }
    }

    private void awaitOutput(String line) {
        Await.pollSlowly(line, () -> {
            assertRuns();
            return output.find(line::equals);
        });
    }

    private void assertRuns() {
        assertTrue(suite.isAlive(), this::errors);
    }

    /** The first of these lines name the cause of a failure. */
    private String errors() {
        return output.all().stream()
                .filter(USUAL_OUTPUT.asPredicate().negate())
                .map(String::strip)
                .limit(30)
                .collect(Collectors.joining("\n"));
    }
}
