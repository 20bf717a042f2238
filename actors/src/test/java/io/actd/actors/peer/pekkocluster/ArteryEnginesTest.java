package io.actd.actors.peer.pekkocluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import javax.net.ssl.SSLException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ArteryEnginesTest {
    /** Returns a connection with frames of several valid lengths, and the header of one more. */
    private static ByteBuffer connection(int lastLength) {
        var bytes = ByteBuffer.allocate(200_000).order(ByteOrder.LITTLE_ENDIAN).put(new byte[] {'A', 'K', 'K', 'A', 1});
        for (int length : new int[] {0, 1, 300, ArteryEngines.MAX_FRAME_BYTES, 0}) {
            bytes.putInt(length);
            for (int i = 0; i < length; i++) bytes.put((byte) 0xff);
        }
        return bytes.putInt(lastLength).flip();
    }

    private static ByteBuffer receive(ByteBuffer sent, int partBytes) throws SSLException {
        var engine = new FrameLimitEngine(new PlaintextEngine());
        var received = ByteBuffer.allocate(sent.limit());
        for (int at = 0; at < sent.limit(); at += partBytes) {
            engine.unwrap(sent.slice(at, Math.min(partBytes, sent.limit() - at)), received);
        }
        return received.flip();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 5, 7, 16_384, 200_000})
    void framesInPartsOfAnySize_passUnlessOneIsTooLong(int partBytes) throws Exception {
        assertEquals(connection(9), receive(connection(9), partBytes));
        for (int length : new int[] {ArteryEngines.MAX_FRAME_BYTES + 1, 1 << 24, Integer.MIN_VALUE, -1}) {
            assertThrows(SSLException.class, () -> receive(connection(length), partBytes));
        }
    }
}
