package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.cli.actdctl.lease.LockCommand;
import io.actd.node.Actd;
import io.actd.testkit.TcpProxy;
import io.actd.testkit.TestSize;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The command of {@code actdctl lock} never runs beside the next holder. The holder is a process of its own if the test
 * needs its signals or its standard streams.
 */
@Tag("slow")
@EnabledOnOs(OS.LINUX)
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class LockCommandTest {
    /**
     * Ignores SIGTERM, and has an orphan, a daemon and a child without an environment. All of them share a lock on the
     * file "running".
     */
    private static final String STUBBORN = """
            exec 9>running; flock 9; trap '' TERM
            (sleep 200 &); setsid -f sleep 200; env -i sleep 200 &
            echo $ETCD_LOCK_KEY >key; wait""";

    private static Actd server;
    private static String url;

    @TempDir
    private Path directory;

    private Process holder;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        server = TestServer.start(data);
        url = server.clientUrls().getFirst();
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @AfterEach
    void killHolder() {
        if (holder != null) holder.destroyForcibly();
    }

    private String name() {
        return directory.getFileName().toString();
    }

    private void startTool(String endpoint, String... args) throws IOException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var command = new ArrayList<>(List.of("env", "--default-signal", java));
        command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Actdctl.class.getName()));
        command.addAll(List.of("--endpoints=" + endpoint, "--command-timeout=60s"));
        command.addAll(List.of(args));
        holder = new ProcessBuilder(command)
                .directory(directory.toFile())
                .redirectOutput(directory.resolve("out").toFile())
                .redirectError(directory.resolve("err").toFile())
                .start();
    }

    /** Returns the key of the lock, once the script has written it. */
    private String hold(String endpoint, int ttlSeconds, String script) throws Exception {
        startTool(endpoint, "lock", "--ttl=" + ttlSeconds, name(), "--", "sh", "-c", script);
        return awaitText("key");
    }

    private String awaitText(String file) throws Exception {
        var path = directory.resolve(file);
        while (holder.isAlive() && path.toFile().length() == 0) Thread.sleep(10);
        return Files.readString(path).strip();
    }

    private static int execute(String... args) {
        return new ActdctlRunner(url).runWithSharedStreams(OutputStream.nullOutputStream(), args);
    }

    private static Future<Integer> executeLater(String endpoint, OutputStream out, String... args) {
        var status = new FutureTask<>(() -> new ActdctlRunner(endpoint).runWithSharedStreams(out, args));
        Thread.ofPlatform().daemon().start(status);
        return status;
    }

    /** Runs {@link #STUBBORN} from this JVM. Returns the future exit status, once the script has written the key. */
    private Future<Integer> holdInThisJvm(String endpoint, int ttlSeconds) throws Exception {
        var script = "cd '" + directory + "' || exit; exec >out 2>err </dev/null; " + STUBBORN;
        var status = executeLater(
                endpoint,
                OutputStream.nullOutputStream(),
                "lock",
                "--ttl=" + ttlSeconds,
                name(),
                "--",
                "sh",
                "-c",
                script);
        while (!status.isDone() && directory.resolve("key").toFile().length() == 0) Thread.sleep(10);
        return status;
    }

    private void assertNextHolderIsAlone() {
        assertEquals(0, execute("lock", name(), "--", "flock", "--nonblock", directory + "/running", "true"));
    }

    private void signal(String name) throws Exception {
        new ProcessBuilder("sh", "-c", "kill -" + name + " " + holder.pid())
                .start()
                .waitFor();
    }

    @Test
    void signalIsIgnored_killsAllProcessesBeforeTheLockPassesOn() throws Exception {
        hold(url, 600, STUBBORN);
        signal("TERM");
        assertNextHolderIsAlone();
        assertEquals(143, holder.waitFor());
    }

    static List<Arguments> signals() {
        var interrupt = Arguments.of("INT", 130);
        return TestSize.of(List.of(interrupt), List.of(interrupt, Arguments.of("HUP", 129)));
    }

    @ParameterizedTest
    @MethodSource("signals")
    void signal_letsTheCommandCleanUpUnderTheLock(String signal, int status) throws Exception {
        hold(url, 600, "trap 'touch cleaned; exit 0' TERM; echo $ETCD_LOCK_KEY >key; while :; do sleep 1; done");
        signal(signal);
        assertEquals(0, execute("lock", name(), "--", "test", "-e", directory + "/cleaned"));
        assertEquals(status, holder.waitFor());
    }

    @Test
    void linkIsCut_killsAllProcessesBeforeTheLeaseExpires() throws Exception {
        try (var proxy = new TcpProxy(url)) {
            var status = holdInThisJvm(proxy.url(), 12);
            proxy.pause();
            assertNextHolderIsAlone();
            assertEquals(LockCommand.LOCK_LOST, status.get());
        }
    }

    @Test
    void actdctlIsKilled_itsWatchdogKillsAllProcesses() throws Exception {
        hold(url, 12, STUBBORN);
        signal("KILL");
        assertNextHolderIsAlone();
    }

    @Test
    void keyIsDeleted_killsAllProcesses() throws Exception {
        var status = holdInThisJvm(url, 600);

        execute("del", Files.readString(directory.resolve("key")).strip());
        assertEquals(LockCommand.LOCK_LOST, status.get());
        assertNextHolderIsAlone();
    }

    @Test
    void connectionsAreReset_commandRunsOnAndReadsItsInput() throws Exception {
        try (var proxy = new TcpProxy(url)) {
            hold(proxy.url(), 60, "echo $ETCD_LOCK_KEY >key; read -r status; exit $status");
            proxy.disconnect();
            holder.outputWriter().append("7\n").close();
            assertEquals(7, holder.waitFor());
        }
    }

    @Test
    void commandLeavesAChildAndADaemon_onlyTheChildKeepsTheLock() throws Exception {
        var key = hold(url, 600, """
                setsid sleep 200 & echo $! >daemon
                echo $ETCD_LOCK_KEY >key; (while [ -e key ]; do sleep 0.1; done) &""");
        var daemon = ProcessHandle.of(Long.parseLong(awaitText("daemon"))).orElseThrow();
        try {
            while (holder.isAlive() && !awaitText("err").contains("The lock is held until")) Thread.sleep(10);
            var found = new ByteArrayOutputStream();
            new ActdctlRunner(url).runWithSharedStreams(found, "get", key);
            assertTrue(found.size() > 0);
            Files.delete(directory.resolve("key"));
            assertEquals(0, holder.waitFor());
            assertTrue(daemon.isAlive());
        } finally {
            daemon.destroyForcibly();
        }
    }

    @Test
    void leadersKeyIsDeleted_electFails() throws Exception {
        var out = new ByteArrayOutputStream();
        var status = executeLater(url, out, "elect", name(), "me");
        while (!status.isDone() && !out.toString(StandardCharsets.UTF_8).endsWith("\nme\n")) Thread.sleep(10);

        execute("del", out.toString(StandardCharsets.UTF_8).lines().findFirst().orElseThrow());

        assertEquals(1, status.get());
    }
}
