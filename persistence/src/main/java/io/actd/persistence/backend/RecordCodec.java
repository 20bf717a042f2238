package io.actd.persistence.backend;

import com.google.common.primitives.Longs;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Encodes and decodes the keys and values of the small buckets (spec formats.md). */
public final class RecordCodec {

    private RecordCodec() {}

    public static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    public static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** Eight bytes, big endian. */
    public static byte[] uint64(long number) {
        return Longs.toByteArray(number);
    }

    public static long uint64(byte[] bytes) {
        if (bytes.length != Long.BYTES)
            throw new IllegalStateException("not a 64-bit value: " + bytes.length + " bytes");
        return Longs.fromByteArray(bytes);
    }

    /** Returns the smallest key that is greater than this one. */
    public static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /** Hex without padding, the form of member ids in keys (spec FM-72). */
    public static byte[] hex(long id) {
        return utf8(Long.toHexString(id));
    }

    public static <M extends Message> M parse(Parser<M> parser, byte[] bytes, Bucket bucket) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("unreadable record in bucket " + bucket, e);
        }
    }

    /** The length of the common prefix. */
    public static int sharedBytes(byte[] one, byte[] other) {
        int mismatch = Arrays.mismatch(one, other);
        return mismatch < 0 ? one.length : mismatch;
    }

    /** Returns the remaining bytes, and leaves the position. */
    public static byte[] copyOf(ByteBuffer buffer) {
        var bytes = new byte[buffer.remaining()];
        buffer.get(buffer.position(), bytes);
        return bytes;
    }
}
