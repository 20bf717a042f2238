package io.actd.examples;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import io.actd.testkit.Polling;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Calls the main method of each example. {@link ConsumerIT} checks that a JVM which has used the client exits. */
@ActdTest
@Tag("slow")
class ExamplesIT {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final PrintStream standardOutput = System.out;
    private final ByteArrayOutputStream output = new ByteArrayOutputStream();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    private interface Example {
        void main(String[] arguments) throws Exception;
    }

    @BeforeEach
    void captureOutput() {
        System.setOut(new PrintStream(output, true, UTF_8));
    }

    @AfterEach
    void stopExamples() {
        threads.shutdownNow();
        System.setOut(standardOutput);
    }

    private Future<?> start(Example example, String... arguments) {
        return threads.submit(() -> {
            example.main(arguments);
            return null;
        });
    }

    private Optional<String> outputWith(String text) {
        return Optional.of(output.toString(UTF_8)).filter(all -> all.contains(text));
    }

    private void assertPrinted(String text) {
        assertTrue(outputWith(text).isPresent(), () -> output.toString(UTF_8));
    }

    @Test
    void liveSettings_printsEachNewValue(ActdCluster cluster, Store store) throws Exception {
        var example = start(LiveSettings::main, cluster.endpoints());
        Polling.await("the default limit", TIMEOUT, () -> outputWith("the limit is 10"));
        store.put("config/shop/limit", "50");
        Polling.await("the new limit", TIMEOUT, () -> outputWith("the limit is 50"));
        store.put("config/shop/limit", "0");
        example.get();
    }

    @Test
    void findServices_printsRegisteredAddress(ActdCluster cluster) throws Exception {
        start(FindServices::main, cluster.endpoints(), "10.0.0.7:8080").get();
        assertPrinted("billing is at [10.0.0.7:8080]");
    }

    @Test
    void electLeader_eachInstanceLeadsInTurn(ActdCluster cluster) throws Exception {
        var one = start(ElectLeader::main, cluster.endpoints(), "one");
        var two = start(ElectLeader::main, cluster.endpoints(), "two");
        for (var instance : List.of(one, two)) instance.get();
        assertPrinted("one wrote the report");
        assertPrinted("two wrote the report");
    }
}
