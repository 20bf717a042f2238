package io.actd.extensions.audit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.RotatingFile;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the audit log file under load. */
class AuditFileTest {
    private static final byte[] LINE = ("{\"x\":\"" + "x".repeat(1000) + "\"}\n").getBytes(StandardCharsets.US_ASCII);

    @TempDir
    private Path dir;

    private AuditFile open(String file, boolean blockWhenFull) throws IOException {
        var rotation = new RotatingFile.Rotation(1, 0, 0, false, false);
        return new AuditFile(
                new AuditSettings("m1", Path.of(file), Set.of(AuditKind.READ), List.of(), blockWhenFull, rotation));
    }

    @Test
    void rotation_keepsEveryLineIntact() throws Exception {
        try (var audit = open(dir.resolve("audit.json").toString(), false)) {
            for (int i = 0; i < 5000; i++) audit.write(LINE);
        }
        try (var files = Files.list(dir)) {
            var all = files.toList();
            assertTrue(all.size() >= 4, all.toString());
            int lines = 0;
            for (var file : all) {
                assertTrue(Files.size(file) <= 1 << 20, file.toString());
                var found = Files.readAllLines(file);
                assertEquals(
                        Set.of(LINE.length - 1),
                        found.stream().map(String::length).collect(Collectors.toSet()));
                lines += found.size();
            }
            assertEquals(5000, lines);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void rotationsWithinOneMillisecond_keepAllBackups(boolean compressed) throws Exception {
        var afterEachLine = new RotatingFile.Rotation(0, 0, 0, false, compressed);
        try (var file = new RotatingFile(dir.resolve("audit.json"), afterEachLine)) {
            for (int i = 0; i < 200; i++) file.write(LINE);
        }
        try (var files = Files.list(dir)) {
            assertEquals(200, files.count());
        }
    }

    @Test
    void movedFile_isRecreated() throws Exception {
        var file = dir.resolve("audit.json");
        var link = Files.createSymbolicLink(dir.resolve("link"), file);
        try (var audit = open(link.toString(), false)) {
            audit.write(LINE);
            while (Files.size(file) == 0) LockSupport.parkNanos(1_000_000);
            Files.move(file, dir.resolve("moved"));
            audit.write(LINE);
        }
        assertEquals(LINE.length, Files.size(file));
        assertEquals("rw-------", PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
    }

    @Test
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs /dev/full")
    void fullDisk_dropsAndCountsLines() throws Exception {
        try (var audit = open("/dev/full", false)) {
            for (int i = 0; i < 20_000; i++) audit.write(LINE);
            assertTrue(audit.dropped() > 0);
            assertTrue(audit.awaitCapacity().isDone());
        }
        var closed = open("/dev/full", true);
        closed.write(LINE);
        closed.close();
        assertEquals(1, closed.dropped());
    }

    @Test
    void slowDiskInWaitMode_appliesBackpressure() throws Exception {
        var pipe = dir.resolve("pipe");
        assertEquals(0, new ProcessBuilder("mkfifo", pipe.toString()).start().waitFor());
        try (var reader =
                        new RandomAccessFile(pipe.toFile(), "rw"); // unlike "r", does not block until there is a writer
                var audit = open(pipe.toString(), true)) {
            while (audit.awaitCapacity().isDone()) audit.write(LINE);
            var capacity = audit.awaitCapacity();
            assertFalse(capacity.isDone());
            Thread.ofPlatform().daemon().start(() -> drain(reader));
            capacity.get(30, TimeUnit.SECONDS);
            assertEquals(0, audit.dropped());
        }
    }

    private static void drain(RandomAccessFile reader) {
        try {
            while (reader.read(new byte[1 << 16]) > 0) {}
        } catch (IOException e) {
            // closed
        }
    }
}
