package io.actd.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.OutputStreamAppender;
import io.actd.node.flag.ConfigFile;
import io.actd.node.flag.EnvironmentVariables;
import io.actd.node.flag.FlagTable;
import io.actd.node.flag.FlagValues;
import io.actd.node.log.LogSettings;
import io.actd.node.log.Logging;
import io.actd.testkit.MemberFlags;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests what a member prints if stderr is a terminal. */
class TerminalTest {
    private static final Map<String, String> TERMINAL = Map.of("ACTD_TERMINAL", "1");

    private final Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    private final ByteArrayOutputStream screen = new ByteArrayOutputStream();

    @TempDir
    Path dir;

    @AfterEach
    void reset() throws IOException {
        Logging.configure(LogSettings.DEFAULT);
    }

    /** Sends the log to {@link #screen} in its current format. */
    private void capture() {
        ((OutputStreamAppender<ILoggingEvent>) root.iteratorForAppenders().next()).setOutputStream(screen);
    }

    /** Returns the lines without their times. */
    private List<String> lines() {
        return screen.toString(StandardCharsets.UTF_8)
                .replaceAll("(?m)^\\d\\d:\\d\\d:\\d\\d ", "")
                .lines()
                .toList();
    }

    @Test
    void start_showsDataDirectoryAndUrls() throws Exception {
        Logging.configure(LogSettings.TERMINAL);
        capture();
        try (var member = Actd.start(MemberFlags.of("a", dir, "http://127.0.0.1:0", "http://127.0.0.1:0"))) {
            var url = member.clientUrls().getFirst();
            assertEquals(
                    List.of(
                            "  Data directory  " + dir,
                            "The member is ready to serve client requests.",
                            "  Client URL      " + url,
                            "  Console         " + url + "/ui/"),
                    lines().stream().filter(line -> !line.startsWith("warn: ")).toList());
        }
    }

    @Test
    void warningAndError_areReadableAndHaveNoControlCharacters() throws IOException {
        Logging.configure(LogSettings.TERMINAL);
        capture();
        root.atWarn()
                .addKeyValue("key", "a\u001b[2J\nb")
                .addKeyValue("error", "full")
                .log("cannot write");
        root.error("failed", new IllegalStateException("why"));
        assertEquals(
                List.of(
                        "warn: cannot write: full (key=a [2J b)",
                        "error: failed: why",
                        "java.lang.IllegalStateException: why"),
                lines().subList(0, 3));
    }

    @Test
    void misspelledVariableOrKey_getsASuggestion() throws Exception {
        Logging.configure(LogSettings.TERMINAL);
        capture();
        var table = FlagTable.load();
        EnvironmentVariables.apply(table, new FlagValues(table), Map.of("ETCD_DATADIR", "x"));
        ConfigFile.read(table, Files.writeString(dir.resolve("c.yaml"), """
                data_dir: x
                proxy-failure-wait: 5000
                peer-transport-security: {cert-fle: x}
                client-transport-securty: {cert-file: x}
                """));
        var ignored = "warn: ignored an unknown key in the configuration file (key=%s, did-you-mean=%s)";
        assertEquals(
                List.of(
                        "warn: unrecognized environment variable"
                                + " (environment-variable=ETCD_DATADIR=x,"
                                + " did-you-mean=ETCD_DATA_DIR)",
                        ignored.formatted("data_dir", "data-dir"),
                        ignored.formatted("peer-transport-security.cert-fle", "peer-transport-security.cert-file"),
                        ignored.formatted("client-transport-securty", "client-transport-security")),
                lines());
    }

    @Test
    void noTerminalOrAnyLogSetting_keepsTheFullLog() throws IOException {
        var invalid = "--election-timeout=1";
        var file = Files.writeString(dir.resolve("c.yaml"), "{election-timeout: 1, log-level: info}");
        assertFalse(logsJson(TERMINAL, invalid));
        assertTrue(logsJson(Map.of(), invalid));
        assertTrue(logsJson(TERMINAL, invalid, "--log-format", "json"));
        assertTrue(logsJson(TERMINAL, "--log-level=info", "stray"));
        assertTrue(logsJson(Map.of("ACTD_TERMINAL", "1", "ETCD_LOG_OUTPUTS", "stderr"), invalid));
        assertTrue(logsJson(TERMINAL, "--config-file=" + file));
    }

    private boolean logsJson(Map<String, String> environment, String... args) {
        assertEquals(1, Main.run(List.of(args), environment, System.out, System.err));
        screen.reset();
        capture();
        root.warn("probe");
        return lines().getFirst().startsWith("{");
    }
}
