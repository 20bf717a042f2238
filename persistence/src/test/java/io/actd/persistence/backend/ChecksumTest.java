package io.actd.persistence.backend;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

final class ChecksumTest {
    @Test
    void partsOfAnyLength_combineToTheChecksumOfTheWhole() {
        var random = new Random(1);
        var combined = new Checksum();
        var whole = new CRC32C();
        for (int length : new int[] {0, 1, 17, 255, 256, 257, 0, 65_536, 1_234_567, (1 << 24) + 3}) {
            var part = new byte[length];
            random.nextBytes(part);
            combined.append(part);
            whole.update(part);
            assertEquals((int) whole.getValue(), combined.value(), "after " + length + " bytes");
        }
    }

    @Test
    void partOfMoreThanFourGibibytes_isCombined() {
        var zeros = new byte[1 << 20];
        var part = new Checksum();
        var stepwise = new Checksum();
        stepwise.append(new byte[] {1});
        for (int i = 0, crc = Checksum.of(zeros); i < 5000; i++) {
            part.append(crc, zeros.length);
            stepwise.append(crc, zeros.length);
        }
        var atOnce = new Checksum();
        atOnce.append(new byte[] {1});
        atOnce.append(part.value(), part.length());
        assertEquals(stepwise.value(), atOnce.value());
    }
}
