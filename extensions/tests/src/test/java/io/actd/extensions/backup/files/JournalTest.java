package io.actd.extensions.backup.files;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.primitives.Bytes;
import java.util.Arrays;
import org.junit.jupiter.api.Test;

class JournalTest {
    private static final LogEnd FIRST = new LogEnd(-1, 2, 3, 4, 4, 5, 6);
    private static final LogEnd SECOND = new LogEnd(-1, 2, 7, 8, 0, 9, 10);
    private static final byte[] ONE_FRAME =
            Bytes.concat(Journal.MAGIC, Journal.frame(FIRST, new byte[] {1, 2}).array());
    private static final byte[] TWO_FRAMES =
            Bytes.concat(ONE_FRAME, Journal.frame(SECOND, new byte[] {3}).array());

    @Test
    void tornLastFrame_endsAtTheFrameBefore() {
        assertEquals(SECOND, Journal.parse(TWO_FRAMES).end());
        for (int length = ONE_FRAME.length; length < TWO_FRAMES.length - Integer.BYTES; length++) {
            var cut = Arrays.copyOf(TWO_FRAMES, length);
            for (var bytes : new byte[][] {cut, Arrays.copyOf(cut, TWO_FRAMES.length)}) {
                var journal = Journal.parse(bytes);
                assertEquals(FIRST, journal.end());
                assertEquals(ONE_FRAME.length, journal.validBytes());
                assertFalse(journal.isCorrupt());
            }
        }
    }

    @Test
    void changedByteBeforeTheLastFrame_isCorrupt() {
        for (int offset = 0; offset < ONE_FRAME.length; offset++) {
            var bytes = TWO_FRAMES.clone();
            bytes[offset] ^= 0x40;
            assertTrue(Journal.parse(bytes).isCorrupt(), "byte " + offset);
        }
    }
}
