package io.actd.api.http2;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.Arrays;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.Test;

class FrameWriterTest {
    @Test
    void waitingFrame_doesNotKeepTheAnswerThatItWasCutFrom() {
        var answer = new byte[1 << 20];
        var writer = new FrameWriter();
        writer.frame(Frame.DATA, 0, 1, ByteString.fromArrayUnsafe(answer).take(Frame.MAX_BYTES));
        Arrays.fill(answer, (byte) 1);
        assertEquals(
                ByteString.fromArrayUnsafe(new byte[Frame.MAX_BYTES]),
                writer.take().drop(Frame.HEADER_BYTES));
    }
}
