package io.actd.node.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.actd.node.log.LogSettings.Format;
import io.actd.persistence.environment.RotatingFile;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tests the log format of spec OP-83 to OP-88 by reading a log file back. */
class LogLineTest {
    private static final Logger log = LoggerFactory.getLogger(LogLineTest.class);

    @TempDir
    Path dir;

    private Path logToFile(String level, boolean console) throws IOException {
        var file = dir.resolve("actd.log");
        Logging.configure(new LogSettings(
                level, console ? Format.CONSOLE : Format.JSON, List.of(file.toString()), Optional.empty()));
        return file;
    }

    private static String read(Path file) throws IOException {
        Logging.flush();
        return Files.readString(file);
    }

    @AfterEach
    void reset() throws IOException {
        Logging.configure(LogSettings.DEFAULT);
    }

    @Test // OP-83
    void jsonLine_startsWithLevelTsCallerMsg() throws IOException {
        var file = logToFile("info", false);
        log.info("plain \"text\"\n");
        var line = read(file);
        assertTrue(
                line.matches(
                        "\\{\"level\":\"info\",\"ts\":\"\\d{4}-\\d\\d-\\d\\dT\\d\\d:\\d\\d:\\d\\d\\.\\d{6}(Z|[+-]\\d{4})\","
                                + "\"caller\":\"log/LogLineTest\\.java:\\d+\",\"msg\":\"plain \\\\\"text\\\\\"\\\\n\"\\}\n"),
                line);
    }

    @Test // OP-85
    void fields_followInOrder() throws IOException {
        var file = logToFile("info", false);
        log.atWarn()
                .addKeyValue("took", Duration.ofNanos(1_135_796))
                .addKeyValue("urls", List.of("a", "b"))
                .addKeyValue("n", 5L)
                .addKeyValue("on", true)
                .addKeyValue("error", new IllegalStateException("bad"))
                .log("m");
        assertTrue(
                read(file)
                        .endsWith(
                                ",\"msg\":\"m\",\"took\":\"1.135796ms\",\"urls\":[\"a\",\"b\"],\"n\":5,\"on\":true,\"error\":\"bad\"}\n"));
    }

    @Test
    void socketAddress_isHostAndPort() throws IOException {
        var file = logToFile("info", false);
        var address = new InetSocketAddress("::1", 2379);
        log.atWarn().addKeyValue("remote-addr", address).log("m");
        assertTrue(read(file).endsWith(",\"remote-addr\":\"[::1]:2379\"}\n"));
    }

    @Test // OP-83
    void fatalLine_hasErrorAndStacktrace() throws IOException {
        var file = logToFile("info", false);
        log.atError()
                .addMarker(LogLevels.FATAL)
                .setCause(new IllegalStateException("bad"))
                .log("m");
        var line = new ObjectMapper().readTree(read(file));
        assertEquals("fatal", line.get("level").asText());
        assertEquals("bad", line.get("error").asText());
        assertTrue(line.get("stacktrace").asText().contains("LogLineTest"));
    }

    @Test
    void rotationConfig_hasDefaultsAndRejectsWrongTypes() throws Exception {
        assertEquals(
                new RotatingFile.Rotation(100, 0, 3, false, true),
                RotatingFile.Rotation.parse("{\"maxbackups\": 3, \"compress\": true, \"filename\": \"x\"}"));
        for (var bad : List.of("", "null", "[]", "{", "{} {}", "{\"maxsize\": \"large\"}")) {
            assertThrows(IllegalArgumentException.class, () -> RotatingFile.Rotation.parse(bad), bad);
        }
    }

    @Test // OP-84
    void consoleFormat_isTabSeparated() throws IOException {
        var file = logToFile("info", true);
        log.atInfo().addKeyValue("a", 1).log("m");
        var cells = read(file).strip().split("\t");
        assertEquals("info", cells[1]);
        assertTrue(cells[2].startsWith("log/LogLineTest.java:"));
        assertEquals("m", cells[3]);
        assertEquals("{\"a\": 1}", cells[4]);
    }

    @Test
    void logLevel_filtersLines() throws IOException {
        var file = logToFile("fatal", false);
        log.error("not fatal");
        assertEquals("", read(file));
        Logging.configure(new LogSettings("debug", Format.JSON, List.of(file.toString()), Optional.empty()));
        log.debug("seen");
        assertTrue(read(file).contains("\"level\":\"debug\""));
    }

    @ParameterizedTest
    @CsvSource({"warn, 3", "error, 0"})
    void logLevel_appliesToTheLoggersOfLibraries(String level, int lines) throws IOException {
        var file = logToFile(level, false);
        LoggerFactory.getLogger("io.netty.channel.DefaultChannelPipeline").warn("warning {}", 1);
        LoggerFactory.getLogger("org.apache.pekko.remote.artery.Association").warn("warning {}", 1);
        java.util.logging.Logger.getLogger("io.grpc.internal.ManagedChannelImpl")
                .log(java.util.logging.Level.WARNING, "warning {0}", 1);
        var text = read(file);
        assertEquals(
                lines,
                text.lines()
                        .filter(line -> line.contains("\"msg\":\"warning 1\""))
                        .count(),
                text);
    }

    @ParameterizedTest
    @CsvSource({"SEVERE, warn", "INFO, debug"})
    void jdkLogger_logsOnceAtALowerLevel(String jdkLevel, String level) throws IOException {
        var file = logToFile("debug", false);
        java.util.logging.Logger.getLogger("io.opentelemetry").log(java.util.logging.Level.parse(jdkLevel), "export");
        var text = read(file);
        assertEquals(1, text.lines().count(), text);
        assertTrue(text.startsWith("{\"level\":\"" + level + "\""), text);
    }

    @Test
    void pekkoLoggers_haveHigherThresholds() throws IOException {
        var file = logToFile("info", false);
        var pekko = LoggerFactory.getLogger("org.apache.pekko.remote.artery.Association");
        var streams = LoggerFactory.getLogger("org.apache.pekko.stream.Materializer");
        pekko.info("pekko info");
        pekko.warn("pekko warn");
        streams.warn("stream warn");
        streams.error("stream error");
        var text = read(file);
        assertEquals(2, text.lines().count(), text);
        assertTrue(text.contains("pekko warn") && text.contains("stream error"), text);
    }

    @Test // OP-86
    void repeatedMessage_isSampled() throws IOException {
        var file = logToFile("info", false);
        for (var i = 0; i < 1000; i++) log.info("flood");
        var lines = read(file).lines().count();
        // The counter is reset if a new second begins during the loop.
        assertTrue(lines >= 100 && lines <= 400, lines + " lines");
    }

    @Test // OP-87
    void fullFile_isRotatedAndOldBackupsDeleted() throws IOException {
        var file = dir.resolve("actd.log");
        var rotation = new RotatingFile.Rotation(1, 0, 2, false, true);
        try (var out = new RotatingFile(file, rotation)) {
            var line = new byte[400_000];
            for (var i = 0; i < 9; i++) {
                out.write(line, 0, line.length);
                awaitNextMilli();
            }
        }
        try (var files = Files.list(dir)) {
            var names = files.map(p -> p.getFileName().toString()).sorted().toList();
            assertEquals(3, names.size(), names.toString());
            assertTrue(names.getFirst().matches("actd-.*\\.log\\.gz"), names.toString());
            assertTrue(Files.size(file) <= 1 << 20);
        }
    }

    @Test
    void rotation_keepsOtherFilesWithTheSamePrefix() throws IOException {
        var others = List.of(dir.resolve("actd-audit.log"), dir.resolve("actd-audit-2026-01-01T00-00-00.000.log"));
        for (var other : others) Files.createFile(other);
        try (var out = new RotatingFile(dir.resolve("actd.log"), new RotatingFile.Rotation(0, 0, 1, false, false))) {
            for (var i = 0; i < 3; i++) out.write('x');
        }
        assertTrue(others.stream().allMatch(Files::exists));
    }

    @Test // OP-88
    void devNullOutput_discardsEverything() throws IOException {
        var file = dir.resolve("actd.log");
        Logging.configure(
                new LogSettings("info", Format.JSON, List.of(file.toString(), "/dev/null"), Optional.empty()));
        log.info("unseen");
        assertFalse(Files.exists(file));
    }

    /** Backups are named by the millisecond. */
    private static void awaitNextMilli() {
        var now = System.currentTimeMillis();
        while (System.currentTimeMillis() == now) LockSupport.parkNanos(1_000_000);
    }
}
