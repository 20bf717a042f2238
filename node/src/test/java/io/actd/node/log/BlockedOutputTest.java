package io.actd.node.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.Main;
import io.actd.raft.invariant.Invariant;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs a member as a process whose stdout and stderr are a pipe that is full from the start. */
@Tag("slow")
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class BlockedOutputTest {
    private final String url = "http://127.0.0.1:" + Ports.free();

    @TempDir
    Path dir;

    private RandomAccessFile pipe;
    private Process member;

    /** Prints each line of its input as a library would, and violates an invariant at the end of the input. */
    static final class PrintingMain {
        public static void main(String[] args) {
            Main.main(args);
            new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines().forEach(line -> {
                System.out.println(line);
                System.err.println(line);
            });
            Invariant.check(false, "the input has ended");
        }
    }

    @BeforeEach
    void fillPipe() throws Exception {
        assertEquals(0, shell("mkfifo pipe unopened"));
        pipe = new RandomAccessFile(dir.resolve("pipe").toFile(), "rw");
        assertEquals(1, shell("yes | dd of=pipe bs=2 oflag=nonblock"));
    }

    private int shell(String command) throws Exception {
        return new ProcessBuilder("sh", "-c", command)
                .directory(dir.toFile())
                .start()
                .waitFor();
    }

    @AfterEach
    void stop() throws Exception {
        member.destroyForcibly().waitFor();
        pipe.close();
    }

    private void start(String... more) throws IOException {
        var command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Xlog:disable",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), PrintingMain.class.getName()));
        command.addAll(MemberFlags.arguments(
                MemberFlags.of("m1", dir.resolve("m1"), url, "http://127.0.0.1:" + Ports.free())));
        command.addAll(List.of(more));
        member = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(dir.resolve("pipe").toFile())
                .start();
    }

    private void awaitPage(String path, String regex) {
        Polling.await(path + " has " + regex, Duration.ofMinutes(2), Duration.ofMillis(250), () -> {
            try (var page = URI.create(url + path).toURL().openStream()) {
                return Optional.of(new String(page.readAllBytes(), UTF_8))
                        .filter(Pattern.compile(regex).asPredicate());
            } catch (IOException notServing) {
                return Optional.empty();
            }
        });
    }

    @Test
    void allOutputsBlocked_memberStartsServesAndStops() throws Exception {
        start("--log-outputs=stderr,stdout," + dir.resolve("unopened"));
        awaitPage("/health", "true");
        member.toHandle().destroy(); // leaves the input open
        assertEquals(0, member.waitFor());
    }

    @Test
    void failedStart_exits() throws Exception {
        start("--log-outputs=" + dir.resolve("missing/log"));
        assertEquals(1, member.waitFor());
    }

    @Test
    void outputResumes_getsTheNumberOfDroppedLinesAndTheFatalLine() throws Exception {
        start();
        member.getOutputStream().write(("x".repeat(999) + "\n").repeat(3000).getBytes(UTF_8));
        awaitPage("/metrics", "\nactd_log_dropped_total [1-9]");
        awaitPage("/health", "true");
        try (var reader = Files.newBufferedReader(dir.resolve("pipe"))) {
            pipe.close();
            assertTrue(reader.lines()
                    .anyMatch(Pattern.compile("\"msg\":\"dropped log lines.*\"lines\":[1-9]")
                            .asPredicate()));
            member.getOutputStream().close();
            assertTrue(reader.lines()
                    .anyMatch(line -> line.contains("\"fatal\"") && line.contains("the input has ended")));
        }
        assertEquals(1, member.waitFor());
    }
}
