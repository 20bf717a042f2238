package io.actd.api.rpc;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.Message;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.actd.api.call.GrpcStatus;
import io.actd.api.call.NestedMessages;
import io.actd.api.call.RpcFailure;
import io.actd.api.call.StreamEncoding;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.zip.GZIPInputStream;
import org.apache.pekko.util.ByteString;

/**
 * gRPC's framing: one flag byte, four bytes of length, the message.
 *
 * <p>Reading fails with {@link RpcFailure}, with the texts that Go clients know.
 */
public final class Frames {
    public static final int PREFIX_BYTES = 5;

    /**
     * A txn may nest as deep as its op limit allows, each level being two messages. One less than the limit for reading the log,
     * where one more message is wrapped around it.
     */
    private static final int RECURSION_LIMIT = 999;

    /** One frame for each message, never compressed (spec LM-2). The encodings of two messages in a row are that of their merge. */
    static final StreamEncoding STREAM = new StreamEncoding() {
        @Override
        public ByteString message(Message message) {
            return encode(message);
        }

        @Override
        public ByteString begin(WatchResponse head, int sizeBytes) {
            byte[] frame = encode(head).toArray();
            setLength(frame, sizeBytes);
            return ByteString.fromArrayUnsafe(frame);
        }

        @Override
        public byte[] events(List<Event> events) {
            return WatchResponse.newBuilder().addAllEvents(events).build().toByteArray();
        }

        @Override
        public ByteString separator() {
            return ByteString.emptyByteString();
        }

        @Override
        public ByteString end() {
            return ByteString.emptyByteString();
        }
    };

    private Frames() {}

    /** The message of a unary request whose bytes are all here. */
    public static <Q extends MessageLite> Q parseSingle(
            ByteString data, Parser<Q> parser, String encoding, int maxBytes) {
        byte[] bytes = data.toArrayUnsafe();
        if (bytes.length == 0) throw new RpcFailure(GrpcStatus.internal("grpc: received no request message"));
        if (bytes.length < PREFIX_BYTES) throw truncated();
        long length = checkedLength(bytes, 0, maxBytes);
        if (bytes.length < PREFIX_BYTES + length) throw truncated();
        if (bytes.length > PREFIX_BYTES + length) throw tooManyMessages();
        if (isCompressed(bytes[0], encoding)) {
            byte[] plain = gunzip(bytes, PREFIX_BYTES, (int) length, maxBytes);
            return parse(parser, plain, 0, plain.length);
        }
        return parse(parser, bytes, PREFIX_BYTES, (int) length);
    }

    /** Copies every field out of the array, so that a single key does not keep the memory of a whole request. */
    public static <Q extends MessageLite> Q parse(Parser<Q> parser, byte[] bytes, int offset, int length) {
        try {
            if (NestedMessages.mayExceed(length) && parser.parseFrom(new byte[0]) instanceof Message empty) {
                NestedMessages.check(empty.getDescriptorForType(), CodedInputStream.newInstance(bytes, offset, length));
            }
            var in = CodedInputStream.newInstance(bytes, offset, length);
            in.setRecursionLimit(RECURSION_LIMIT);
            var message = parser.parseFrom(in);
            in.checkLastTagWas(0);
            return message;
        } catch (IOException e) {
            throw new RpcFailure(GrpcStatus.internal("grpc: error unmarshalling request: " + e.getMessage()));
        }
    }

    /** The length a prefix announces, checked against the limit before any of it is waited for. */
    static long checkedLength(byte[] bytes, int offset, int maxBytes) {
        long length = (bytes[offset + 1] & 0xffL) << 24
                | (bytes[offset + 2] & 0xffL) << 16
                | (bytes[offset + 3] & 0xffL) << 8
                | (bytes[offset + 4] & 0xffL);
        if (length > maxBytes) {
            throw new RpcFailure(new GrpcStatus(
                    GrpcStatus.RESOURCE_EXHAUSTED,
                    "grpc: received message larger than max (" + length + " vs. " + maxBytes + ")"));
        }
        return length;
    }

    /** Reads the flag byte; the caller has checked that the encoding is supported. */
    static boolean isCompressed(byte flag, String encoding) {
        if (flag == 0) return false;
        if (flag != 1) {
            throw new RpcFailure(GrpcStatus.internal("grpc: received unexpected payload format " + (flag & 0xff)));
        }
        if (!encoding.equals(GrpcHeaders.GZIP)) {
            throw new RpcFailure(GrpcStatus.internal("grpc: compressed flag set with identity or empty encoding"));
        }
        return true;
    }

    /** Inflates no further than the limit, so a small message can not become a large one. */
    static byte[] gunzip(byte[] bytes, int offset, int length, int maxBytes) {
        try (var in = new GZIPInputStream(new ByteArrayInputStream(bytes, offset, length))) {
            byte[] plain = in.readNBytes(maxBytes + 1);
            if (plain.length <= maxBytes) return plain;
        } catch (IOException e) {
            throw new RpcFailure(
                    GrpcStatus.internal("grpc: failed to decompress the received message: " + e.getMessage()));
        }
        throw new RpcFailure(new GrpcStatus(
                GrpcStatus.RESOURCE_EXHAUSTED,
                "grpc: received message after decompression larger than max " + maxBytes));
    }

    static RpcFailure truncated() {
        return new RpcFailure(GrpcStatus.internal("unexpected EOF"));
    }

    static RpcFailure tooManyMessages() {
        return new RpcFailure(GrpcStatus.internal("grpc: received more than one request message for a unary call"));
    }

    /** One array of the exact size, written once. */
    public static ByteString encode(MessageLite message) {
        int size = message.getSerializedSize();
        byte[] frame = prefixed(size);
        try {
            var out = CodedOutputStream.newInstance(frame, PREFIX_BYTES, size);
            message.writeTo(out);
            out.checkNoSpaceLeft();
        } catch (IOException e) {
            throw new IllegalStateException("a message did not fill the size it announced", e);
        }
        return ByteString.fromArrayUnsafe(frame);
    }

    /** A message in parts; the length of the whole message goes before the first part. */
    static final class Parts implements UnaryOperator<byte[]> {
        private final int sizeBytes;
        private boolean begun;

        Parts(int sizeBytes) {
            this.sizeBytes = sizeBytes;
        }

        @Override
        public byte[] apply(byte[] part) {
            if (begun) return part;
            begun = true;
            byte[] frame = new byte[PREFIX_BYTES + part.length];
            setLength(frame, sizeBytes);
            System.arraycopy(part, 0, frame, PREFIX_BYTES, part.length);
            return frame;
        }
    }

    /** An array with room for {@code size} bytes after the prefix of an uncompressed frame. */
    static byte[] prefixed(int size) {
        byte[] frame = new byte[PREFIX_BYTES + size];
        setLength(frame, size);
        return frame;
    }

    private static void setLength(byte[] frame, int size) {
        frame[1] = (byte) (size >>> 24);
        frame[2] = (byte) (size >>> 16);
        frame[3] = (byte) (size >>> 8);
        frame[4] = (byte) size;
    }
}
