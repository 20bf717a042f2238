package io.actd.actors.peer.pekkocluster;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;

/** Fails a connection to Artery as soon as it announces a frame that is too long. Not thread-safe. */
final class FrameLimitEngine extends ForwardingEngine {
    /** What is left of the preface, or of the current frame. */
    private int skippedBytes = ArteryEngines.PREFACE_BYTES;

    private int lengthBytes;
    private long frameBytes;

    FrameLimitEngine(SSLEngine engine) {
        super(engine);
    }

    @Override
    public SSLEngineResult unwrap(ByteBuffer source, ByteBuffer[] targets, int offset, int length) throws SSLException {
        var starts = new int[length];
        for (int i = 0; i < length; i++) starts[i] = targets[offset + i].position();
        var result = super.unwrap(source, targets, offset, length);
        for (int i = 0; i < length; i++) {
            check(targets[offset + i].duplicate().flip().position(starts[i]));
        }
        return result;
    }

    private void check(ByteBuffer received) throws SSLException {
        while (received.remaining() > skippedBytes) {
            received.position(received.position() + skippedBytes);
            skippedBytes = 0;
            frameBytes |= Byte.toUnsignedLong(received.get()) << (Byte.SIZE * lengthBytes++);
            if (frameBytes > ArteryEngines.MAX_FRAME_BYTES) {
                throw new SSLException("a frame is longer than " + ArteryEngines.MAX_FRAME_BYTES + " bytes");
            }
            if (lengthBytes == Integer.BYTES) {
                skippedBytes = (int) frameBytes;
                lengthBytes = 0;
                frameBytes = 0;
            }
        }
        skippedBytes -= received.remaining();
    }
}
