package io.actd.persistence.bbolt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Reads files that etcd wrote (spec formats.md §4). */
class BoltFileTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource
    void etcdSnapshot_hasTheHashThatEtcdReports(EtcdSnapshots recorded) throws IOException {
        try (var file = BoltFile.open(recorded.copyTo(directory))) {
            assertEquals(recorded.sizeBytes, file.sizeBytes());
            assertEquals(recorded.hash, EtcdSnapshots.hash(file));
            assertEquals(
                    "[alarm, auth, authRoles, authUsers, cluster, key, lease, members, members_removed, meta]",
                    file.buckets().toString());
            assertTrue(file.isUnchanged());
        }
    }

    @Test
    void missingBucket_hasNoRecords() throws IOException {
        try (var file = BoltFile.open(EtcdSnapshots.SMALL.copyTo(directory))) {
            file.read("nothing", (key, value) -> fail("unexpected record"));
        }
    }

    /** The worked example of the specification, FM-63. */
    @Test
    void inlineBucket_isRead() throws IOException {
        var image = new byte[3 * 4096];
        put(
                image,
                0x0000,
                "0000000000000000 0400 0000 00000000 edda0ced 02000000 00100000 00000000 0200000000000000"
                        + "0000000000000000 ffffffffffffffff 0300000000000000 0200000000000000 4067af04a0b168e3");
        put(
                image,
                0x2000,
                "0200000000000000 0200 0100 00000000 01000000 10000000 04000000 20000000"
                        + HexFormat.of().formatHex("meta".getBytes(UTF_8)) + "00000000000000000000000000000000"
                        + "0000000000000000 0200 0000 00000000");
        var path = Files.write(directory.resolve("inline.db"), image);
        try (var file = BoltFile.open(path)) {
            assertEquals("[meta]", file.buckets().toString());
        }
    }

    private static void put(byte[] image, int at, String hex) {
        var bytes = HexFormat.of().parseHex(hex.replace(" ", ""));
        System.arraycopy(bytes, 0, image, at, bytes.length);
    }

    @Test
    void truncatedFile_isRejectedWithThePageNumber() throws IOException {
        var path = EtcdSnapshots.LARGE.copyTo(directory);
        var whole = Files.readAllBytes(path);
        Files.write(path, Arrays.copyOf(whole, 100_000));
        var failure = assertThrows(CorruptBoltFileException.class, () -> BoltFile.open(path));
        assertEquals(
                "corrupt at page 24: the file ends here, 522592 of 622592 bytes are missing", failure.getMessage());
    }

    @Test
    void nonBoltFile_isRejected() throws IOException {
        var path = Files.writeString(directory.resolve("text"), "no database");
        var failure = assertThrows(CorruptBoltFileException.class, () -> BoltFile.open(path));
        assertEquals("not a file of bbolt: neither of its first two pages is valid", failure.getMessage());
    }

    @Test
    void firstMetaPageCorrupt_secondIsUsed() throws IOException {
        var path = EtcdSnapshots.SMALL.copyTo(directory);
        var bytes = Files.readAllBytes(path);
        bytes[40] ^= 1;
        Files.write(path, bytes);
        try (var file = BoltFile.open(path)) {
            assertEquals(EtcdSnapshots.SMALL.hash, EtcdSnapshots.hash(file));
        }
    }

    /** After random corruption, reading either succeeds or throws CorruptBoltFileException, and nothing else. */
    @Test
    void randomCorruption_throwsOnlyCorruptBoltFileException() throws IOException {
        var path = EtcdSnapshots.LARGE.copyTo(directory);
        var whole = Files.readAllBytes(path);
        var random = new Random(7);
        int rejections = 0;
        for (int round = 0; round < 300; round++) {
            var corrupted = whole.clone();
            int page = random.nextInt(whole.length / 4096);
            // Page headers and element tables are at the start of a page.
            for (int i = 0; i < 4; i++) corrupted[page * 4096 + random.nextInt(200)] = (byte) random.nextInt();
            Files.write(path, corrupted);
            try (var file = BoltFile.open(path)) {
                EtcdSnapshots.hash(file);
            } catch (CorruptBoltFileException e) {
                rejections++;
            }
        }
        assertTrue(rejections > 150, "rejected " + rejections);
    }

    @Test
    void pageReferencedTwice_isRejected() throws IOException {
        var path = EtcdSnapshots.LARGE.copyTo(directory);
        var image = ByteBuffer.wrap(Files.readAllBytes(path)).order(ByteOrder.LITTLE_ENDIAN);
        var branches = new ArrayList<Integer>();
        for (int page = 2; page < EtcdSnapshots.LARGE.sizeBytes / 4096; page++) {
            if (image.getShort(page * 4096 + 8) == Page.BRANCH && image.getShort(page * 4096 + 10) > 2) {
                branches.add(page);
            }
        }
        assertFalse(branches.isEmpty());
        for (int page : branches) {
            int elements = page * 4096 + 16;
            image.putLong(elements + 16 + 8, image.getLong(elements + 8));
        }
        Files.write(path, image.array());
        try (var file = BoltFile.open(path)) {
            assertThrows(CorruptBoltFileException.class, () -> EtcdSnapshots.hash(file));
        }
    }

    @Test
    void concurrentWrite_isDetected() throws IOException {
        var path = EtcdSnapshots.SMALL.copyTo(directory);
        var bytes = Files.readAllBytes(path);
        try (var file = BoltFile.open(path)) {
            var next = new MetaPage(4096, 2, bytes.length / 4096, 1000);
            System.arraycopy(next.encode(0), 0, bytes, 0, 4096);
            Files.write(path, bytes);
            assertFalse(file.isUnchanged());
        }
    }
}
