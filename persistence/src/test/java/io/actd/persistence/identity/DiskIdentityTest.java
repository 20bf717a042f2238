package io.actd.persistence.identity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalMetadata;
import io.actd.persistence.wal.WalMetrics;
import io.actd.persistence.wal.WalOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A disk keeps its identity for as long as it keeps its log (ADR 8). */
class DiskIdentityTest {
    private static final Incarnation INCARNATION = new Incarnation(5, 1234, Map.of(1L, 11L, -2L, 12L));

    private final Environment environment =
            new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());

    @TempDir
    Path dir;

    private Path walDir() {
        return dir.resolve("member").resolve("wal");
    }

    private DiskIdentity identity() {
        return DiskIdentity.of(environment, walDir());
    }

    private void createLog() {
        var options = new WalOptions(4096, 5, WalMetrics.NONE, Runnable::run);
        Wal.create(environment, walDir(), new WalMetadata(1, 77), options).close();
    }

    @Test
    void noWal_identityIsStable() {
        var first = identity();
        assertFalse(first.used());
        assertEquals(first, identity());
    }

    @Test
    void resetTwice_keepsTheFirstIncarnationAsItsOrigin() {
        identity().withIncarnation(INCARNATION.afterReset(6).afterReset(7), environment, walDir());
        assertEquals(
                new Incarnation(7, 1234, INCARNATION.initialDisks(), 5),
                identity().incarnation());
    }

    @Test
    void machinesMadeFromOneImage_getIdentitiesOfTheirOwn() {
        var image = DiskIdentity.claim(environment, walDir(), "m1").withIncarnation(INCARNATION, environment, walDir());
        assertEquals(image, DiskIdentity.claim(environment, walDir(), "m1"));
        var copy = DiskIdentity.claim(environment, walDir(), "m2");
        assertNotEquals(image.disk(), copy.disk());
        assertEquals(INCARNATION, copy.incarnation());

        createLog();
        assertEquals(new DiskIdentity(copy.disk(), true, INCARNATION), identity(), "a disk with a WAL has no name");
    }

    @Test
    void walCreated_diskIsUsedAndKeepsItsIncarnation() {
        var first = identity().withIncarnation(INCARNATION, environment, walDir());
        createLog();
        assertEquals(new DiskIdentity(first.disk(), true, INCARNATION), identity());
        assertEquals(new DiskIdentity(first.disk(), true, INCARNATION), identity());
    }

    @Test
    void walLost_diskGetsANewIdentity() throws IOException {
        var first = identity();
        createLog();
        assertTrue(identity().used());
        new SystemDisk().delete(walDir());
        assertNotEquals(first.disk(), identity().disk());
        assertFalse(identity().used());
    }

    @Test
    void walWithoutIdentityFile_getsALegacyIncarnation() {
        createLog();
        var made = identity();
        assertTrue(made.used());
        assertEquals(Incarnation.ofClusterId(77), made.incarnation());
        assertEquals(made, identity());
    }

    /** The checksum covers the text, so a different layout would make every existing file look corrupt. */
    @Test
    void existingFiles_matchTheirChecksums() throws IOException {
        var file = Files.createDirectory(dir.resolve("member")).resolve("disk.json");
        Files.writeString(file, """
                {
                  "disk": "f00000000000000b",
                  "used": true,
                  "history": "c",
                  "sinceMillis": 1234,
                  "founders": {
                    "1": "b"
                  },
                  "crc32": "9d014df6"
                }
                """);
        assertEquals(
                new DiskIdentity(0xf00000000000000bL, true, new Incarnation(12, 1234, Map.of(1L, 11L))),
                DiskIdentity.read(environment.disk(), walDir()));
        Files.writeString(file, """
                {
                  "disk": "f00000000000000b",
                  "used": true,
                  "history": "c",
                  "sinceMillis": 1234,
                  "founders": {},
                  "crc32": "6b965fe3"
                }
                """);
        assertEquals(
                new DiskIdentity(0xf00000000000000bL, true, new Incarnation(12, 1234, Map.of())),
                DiskIdentity.read(environment.disk(), walDir()));
    }

    @Test
    void unreadableFileWithoutWal_diskGetsANewIdentity() throws IOException {
        var first = identity();
        Files.writeString(dir.resolve("member").resolve("disk.json"), "{\"disk\": \"");
        assertNotEquals(first.disk(), identity().disk());
    }
}
