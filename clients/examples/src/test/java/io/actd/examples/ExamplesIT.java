package io.actd.examples;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.client.Store;
import io.actd.junit5.ActdCluster;
import io.actd.junit5.ActdTest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs each example as a process, as a user would. */
@ActdTest
@Tag("slow")
class ExamplesIT {
    private final List<ExampleProcess> processes = new ArrayList<>();

    /** A running example with its output. */
    private static final class ExampleProcess {
        final Process process;
        final List<String> lines = new CopyOnWriteArrayList<>();
        private final Thread reader;

        ExampleProcess(Class<?> example, String... arguments) throws IOException {
            var command = new ArrayList<>(List.of(
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-XX:TieredStopAtLevel=1",
                    "-XX:+UseSerialGC",
                    "-Xmx256m",
                    "-cp",
                    System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
                    example.getName()));
            command.addAll(List.of(arguments));
            process = new ProcessBuilder(command).redirectErrorStream(true).start();
            reader = Thread.ofVirtual().start(this::read);
        }

        private void read() {
            try (var out =
                    new BufferedReader(new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
                out.lines().forEach(lines::add);
            } catch (IOException | UncheckedIOException e) {
                // killed
            }
        }

        boolean hasPrinted(String text) {
            return lines.stream().anyMatch(line -> line.contains(text));
        }

        void await(String text) {
            while (!hasPrinted(text)) {
                assertTrue(process.isAlive() || reader.isAlive() || hasPrinted(text), lines::toString);
                LockSupport.parkNanos(10_000_000);
            }
        }

        void awaitExit() throws InterruptedException {
            assertEquals(0, process.waitFor(), lines::toString);
            reader.join();
        }
    }

    private ExampleProcess run(Class<?> example, String... arguments) throws IOException {
        var process = new ExampleProcess(example, arguments);
        processes.add(process);
        return process;
    }

    @AfterEach
    void killAll() throws InterruptedException {
        for (var process : processes) process.process.destroyForcibly().waitFor();
    }

    @Test
    void liveSettings_printsEachNewValue(ActdCluster cluster, Store store) throws Exception {
        var process = run(LiveSettings.class, cluster.endpoints());
        process.await("the limit is 10");
        store.put("config/shop/limit", "50");
        process.await("the limit is 50");
        store.put("config/shop/limit", "0");
        process.awaitExit();
    }

    @Test
    void findServices_printsRegisteredAddress(ActdCluster cluster) throws Exception {
        var process = run(FindServices.class, cluster.endpoints(), "10.0.0.7:8080");
        process.awaitExit();
        assertTrue(process.hasPrinted("billing is at [10.0.0.7:8080]"), process.lines::toString);
    }

    @Test
    void electLeader_eachInstanceLeadsInTurn(ActdCluster cluster) throws Exception {
        for (var process : List.of(
                run(ElectLeader.class, cluster.endpoints(), "one"),
                run(ElectLeader.class, cluster.endpoints(), "two"))) {
            process.awaitExit();
            assertTrue(process.hasPrinted("wrote the report"), process.lines::toString);
        }
    }
}
