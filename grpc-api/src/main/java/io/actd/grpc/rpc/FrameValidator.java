package io.actd.grpc.rpc;

import com.google.common.primitives.Ints;
import io.actd.protocol.GzipInput;
import io.actd.requests.GrpcStatus;
import io.actd.requests.RpcException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.pekko.util.ByteString;

/**
 * Checks gRPC's frames before pekko-grpc reads them, because it limits neither their length nor their inflation. A
 * frame is one flag byte, four bytes of length, and the message.
 *
 * <p>Reading fails with {@link RpcException}, with the texts that Go clients know.
 */
public final class FrameValidator {
    /** The compression flag and the message length. */
    public static final int PREFIX_BYTES = 5;

    private FrameValidator() {}

    /** Returns the one frame of a complete request, uncompressed. */
    static ByteString single(ByteString data, String encoding, int maxBytes) {
        if (data.isEmpty()) throw new RpcException(GrpcStatus.internal("grpc: received no request message"));
        if (data.length() < PREFIX_BYTES) throw truncated();
        long length = checkedLength(data, maxBytes);
        if (data.length() < PREFIX_BYTES + length) throw truncated();
        if (data.length() > PREFIX_BYTES + length) throw tooManyMessages();
        return uncompressed(data, encoding, maxBytes);
    }

    static ByteString uncompressed(ByteString frame, String encoding, int maxBytes) {
        if (!isCompressed(frame.apply(0), encoding)) return frame;
        byte[] plain = gunzip(frame.toArrayUnsafe(), PREFIX_BYTES, frame.length() - PREFIX_BYTES, maxBytes);
        return ByteString.fromArrayUnsafe(withPrefix(plain.length, plain));
    }

    /** Returns the length of the message, which a complete prefix declares. */
    public static long declaredLength(ByteString frame) {
        return Integer.toUnsignedLong(Ints.fromBytes(frame.apply(1), frame.apply(2), frame.apply(3), frame.apply(4)));
    }

    /** Returns the length that the prefix declares, checked against the limit before the message is awaited. */
    static long checkedLength(ByteString frame, int maxBytes) {
        long length = declaredLength(frame);
        if (length > maxBytes) throw new RpcException(GrpcStatus.messageTooLarge(length, maxBytes));
        return length;
    }

    /** Reads the flag byte; the caller has checked that the encoding is supported. */
    private static boolean isCompressed(byte flag, String encoding) {
        if (flag == 0) return false;
        if (flag != 1) {
            throw new RpcException(GrpcStatus.internal("grpc: received unexpected payload format " + (flag & 0xff)));
        }
        if (!encoding.equals(GrpcHeaders.GZIP)) {
            throw new RpcException(GrpcStatus.internal("grpc: compressed flag set with identity or empty encoding"));
        }
        return true;
    }

    /**
     * Decompresses a message. Stops decompressing at the limit, so that a small message cannot expand into a large one.
     */
    private static byte[] gunzip(byte[] bytes, int offset, int length, int maxBytes) {
        try (var in = new GzipInput(new ByteArrayInputStream(bytes, offset, length))) {
            byte[] plain = in.readNBytes(maxBytes + 1);
            if (plain.length <= maxBytes) return plain;
        } catch (IOException e) {
            throw new RpcException(
                    GrpcStatus.internal("grpc: failed to decompress the received message: " + e.getMessage()));
        }
        throw new RpcException(new GrpcStatus(
                GrpcStatus.RESOURCE_EXHAUSTED,
                "grpc: received message after decompression larger than max " + maxBytes));
    }

    static RpcException truncated() {
        return new RpcException(GrpcStatus.internal("unexpected EOF"));
    }

    static RpcException tooManyMessages() {
        return new RpcException(GrpcStatus.internal("grpc: received more than one request message for a unary call"));
    }

    /** Returns the prefix of an uncompressed message of {@code sizeBytes}, and its first bytes. */
    public static byte[] withPrefix(int sizeBytes, byte[] first) {
        return ByteBuffer.allocate(PREFIX_BYTES + first.length)
                .put((byte) 0)
                .putInt(sizeBytes)
                .put(first)
                .array();
    }
}
