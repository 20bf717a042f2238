package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.node.flag.CommandLine;
import io.actd.node.flag.FlagTable;
import io.actd.node.log.LogSettings;
import io.actd.node.log.Logging;
import io.actd.testkit.MemberFlags;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;

/** Tests the exit statuses and output of spec operations.md §1, in process. */
class MainTest {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final ByteArrayOutputStream err = new ByteArrayOutputStream();

    @TempDir
    Path dir;

    @AfterEach
    void reset() throws IOException {
        Logging.configure(LogSettings.DEFAULT);
    }

    private int run(String... args) {
        return run(Map.of(), args);
    }

    private int run(Map<String, String> environment, String... args) {
        int status = Main.run(List.of(args), environment, stream(out), stream(err));
        Logging.flush();
        return status;
    }

    /** Runs with the log in a file. */
    private int runWithLogFile(String... args) {
        var all = new ArrayList<>(List.of("--log-outputs=" + logFile(), "--data-dir=" + dir.resolve("data")));
        all.addAll(List.of(args));
        return run(all.toArray(String[]::new));
    }

    private Path logFile() {
        return dir.resolve("log");
    }

    private String lastLine() throws IOException {
        return Files.readAllLines(logFile()).getLast();
    }

    private static PrintStream stream(ByteArrayOutputStream bytes) {
        return new PrintStream(bytes, true, StandardCharsets.UTF_8);
    }

    @Test
    void versionFlag_printsEtcdLinesThenActdVersion() {
        assertEquals(0, run("--version"));
        var lines = out.toString(StandardCharsets.UTF_8).lines().toList();
        assertEquals("etcd Version: 3.7.5", lines.get(0));
        assertEquals(5, lines.size());
        assertEquals("Git SHA: actd-0.7.0", lines.get(1));
        assertTrue(lines.get(2).startsWith("Go Version: "));
        assertTrue(lines.get(3).startsWith("Go OS/Arch: "));
        assertEquals("actd Version: 0.7.0", lines.get(4));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--help", "-h"})
    void helpFlag_fitsATerminalAndNamesTenExistingFlags(String flag) {
        assertEquals(0, run(flag));
        var help = out.toString(StandardCharsets.UTF_8);
        assertTrue(help.lines().count() < 24 && help.lines().allMatch(line -> line.length() <= 80), help);
        assertTrue(help.contains("Examples:") && help.contains("--help-all"), help);
        assertEquals(10, help.lines().filter(line -> line.startsWith("  --")).count());
        var table = FlagTable.load();
        Pattern.compile("--([a-z-]+)").matcher(help).results().forEach(name -> table.get(name.group(1)));
    }

    @Test
    void helpAllFlag_listsEverySectionIn80Columns() {
        assertEquals(0, run("--help-all"));
        var help = out.toString(StandardCharsets.UTF_8);
        assertTrue(help.contains("Member:\n") && help.contains("  --voters uint\n"), help);
        assertEquals(List.of(), help.lines().filter(line -> line.length() > 80).toList());
    }

    @Test
    void unknownFlagOrBadValue_exitsWith2() {
        assertEquals(2, run("--foo"));
        assertTrue(err.toString(StandardCharsets.UTF_8).startsWith("flag provided but not defined: -foo\nUsage:"));
        assertEquals(2, run("--heartbeat-interval=x"));
    }

    @Test // V17
    void unknownLogLevel_exitsWith2() {
        assertEquals(2, run("--log-level=foo"));
        assertTrue(err.toString(StandardCharsets.UTF_8).startsWith("unrecognized level: \"foo\""));
    }

    @Test
    void positionalArgumentOrSubcommand_exitsWith1() {
        assertEquals(1, run("word"));
        assertEquals(1, run("gateway", "start"));
    }

    @Test // §1: level warn, field error
    void invalidConfiguration_logsAndExitsWith1() throws IOException {
        assertEquals(1, runWithLogFile("--election-timeout=400"));
        var line = lastLine();
        assertTrue(line.startsWith("{\"level\":\"warn\""), line);
        assertTrue(line.contains("\"msg\":\"failed to verify flags\",\"error\":\"--election-timeout[400ms]"), line);
    }

    @Test // OP-5
    void shadowedVariable_exitsWith1() {
        assertEquals(1, run(Map.of("ETCD_NAME", "a"), "--name=b"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"--discovery-password=hidden", "-discovery-password hidden"})
    void passwordFlag_isNotLogged(String flag) throws IOException {
        assertEquals(1, runWithLogFile((flag + " --election-timeout=400").split(" ")));
        var log = Files.readString(logFile());
        assertTrue(log.contains("[redacted]\",\"--election-timeout=400") && !log.contains("hidden"), log);
    }

    @ParameterizedTest
    @ValueSource(strings = {"ETCD_DISCOVERY_PASSWORD", "ETCD_ROOT_PASSWORD"})
    void passwordVariable_isNotLogged(String variable) throws Exception {
        var table = FlagTable.load();
        var flags = CommandLine.parse(table, List.of("--log-outputs=" + logFile()));
        Logging.configure(LogSettings.from(flags));
        Main.applyFileOrEnvironment(table, flags, Map.of(variable, "hidden"));
        Logging.flush();
        assertTrue(lastLine().contains(variable) && !lastLine().contains("hidden"), lastLine());
    }

    @Test // OP-7: the file replaces the flags, bad ones included
    void configFile_replacesFlagsAndEnvironment() throws IOException {
        var file = Files.writeString(dir.resolve("c.yaml"), """
                log-outputs: [%s]
                heartbeat-interval: 0
                """.formatted(logFile()));
        var status = run(Map.of("ETCD_NAME", "b"), "--config-file=" + file, "--name=a", "--election-timeout=1");
        assertEquals(1, status);
        assertTrue(lastLine().contains("--heartbeat-interval must be >0"));
    }

    @Test // OP-9
    void deprecatedFlagVariableOrKey_warnsAndNamesTheSuccessor() throws IOException {
        var notADirectory = Files.createFile(dir.resolve("data")); // ends the start after the warnings
        var flags = MemberFlags.of("a", notADirectory, "http://127.0.0.1:0", "http://127.0.0.1:0");
        flags.put("log-outputs", logFile().toString());
        flags.put("experimental-max-learners", "3");
        flags.put("experimental-enable-v2v3", "/v2");
        var variable = Map.of("ETCD_EXPERIMENTAL_SET_MEMBER_LOCALADDR", "true");
        assertEquals(1, run(variable, MemberFlags.arguments(flags).toArray(String[]::new)));
        flags.put("experimental-backend-bbolt-freelist-type", "map");
        assertEquals(1, run("--config-file=" + Files.writeString(dir.resolve("c.yaml"), new Yaml().dump(flags))));
        var log = Files.readString(logFile());
        for (var warning : List.of(
                "--experimental-max-learners is deprecated, use --max-learners instead",
                "--experimental-enable-v2v3 has no successor",
                "--experimental-set-member-localaddr is deprecated, use --feature-gates=SetMemberLocalAddr=",
                "use --backend-bbolt-freelist-type instead")) {
            assertTrue(log.contains(warning), log);
        }
    }

    @Test // OP-30: before the data directory is touched
    void portInUse_exitsWith1() throws IOException {
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            var url = "http://127.0.0.1:" + taken.getLocalPort();
            assertEquals(
                    1,
                    runWithLogFile(
                            "--listen-client-urls=" + url,
                            "--advertise-client-urls=" + url,
                            "--listen-peer-urls=http://127.0.0.1:0"));
            assertTrue(lastLine().startsWith("{\"level\":\"fatal\""), lastLine());
            assertTrue(
                    lastLine()
                            .contains("\"msg\":\"failed to start member\",\"error\":\"listen tcp 127.0.0.1:"
                                    + taken.getLocalPort()
                                    + ": bind: address already in use; stop the process that uses this port, or change"
                                    + " --listen-client-urls\""),
                    lastLine());
            assertTrue(Files.notExists(dir.resolve("data")));
        }
    }

    @Test // OP-23
    void proxyDirectory_failsStartup() throws IOException {
        Files.createDirectories(dir.resolve("data").resolve("proxy"));
        assertEquals(
                1,
                runWithLogFile(
                        "--listen-client-urls=http://127.0.0.1:0",
                        "--advertise-client-urls=http://127.0.0.1:0",
                        "--listen-peer-urls=http://127.0.0.1:0"));
        assertTrue(lastLine().contains("\"level\":\"fatal\"") && lastLine().contains("proxy"), lastLine());
    }

    @ParameterizedTest
    @ValueSource(strings = {"error", "dpanic", "panic", "fatal"})
    void failedStartAtAnyLogLevel_printsReasonToStderr(String level) throws IOException {
        assertEquals(1, run("--discovery-fallback=proxy", "--log-level=" + level, "--data-dir=" + dir.resolve("data")));
        var stderr = err.toString(StandardCharsets.UTF_8);
        assertTrue(stderr.startsWith("actd: ") && stderr.contains("discovery-fallback"), stderr);
    }

    @Test
    void failedStartWithLogFile_printsReasonToStderr() throws IOException {
        assertEquals(1, runWithLogFile("--election-timeout=400"));
        Files.createFile(dir.resolve("data"));
        var free = "http://127.0.0.1:0";
        assertEquals(
                1,
                runWithLogFile(
                        "--listen-client-urls=" + free,
                        "--advertise-client-urls=" + free,
                        "--listen-peer-urls=" + free));
        var stderr = err.toString(StandardCharsets.UTF_8).lines().toList();
        assertEquals(2, stderr.size(), stderr.toString());
        assertTrue(stderr.get(0).startsWith("actd: --election-timeout[400ms]"), stderr.toString());
        assertTrue(stderr.get(1).endsWith("data\": not a directory"), stderr.toString());
    }
}
