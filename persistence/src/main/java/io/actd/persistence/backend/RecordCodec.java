package io.actd.persistence.backend;

import com.google.common.primitives.Longs;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.actd.protocol.ExtensionApi;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Encodes and decodes the keys and values of the small buckets (spec formats.md). */
@ExtensionApi
public final class RecordCodec {

    private RecordCodec() {}

    /** Encodes a text in UTF-8. */
    public static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Decodes UTF-8. */
    public static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** Encodes a number as eight bytes in big-endian order. */
    public static byte[] uint64(long number) {
        return Longs.toByteArray(number);
    }

    /**
     * Decodes a big-endian number.
     *
     * @throws IllegalStateException unless there are exactly eight bytes
     */
    public static long uint64(byte[] bytes) {
        if (bytes.length != Long.BYTES) {
            throw new IllegalStateException("not a 64-bit value: " + bytes.length + " bytes");
        }
        return Longs.fromByteArray(bytes);
    }

    /** Returns the smallest key that is greater than this one. */
    public static byte[] successor(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    /** Encodes a member ID as in keys: in hexadecimal without padding (spec FM-72). */
    public static byte[] hex(long id) {
        return utf8(Long.toHexString(id));
    }

    /**
     * Decodes a protobuf record.
     *
     * @throws IllegalStateException if it is malformed; the message names the bucket
     */
    public static <M extends Message> M parse(Parser<M> parser, byte[] bytes, Bucket bucket) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("unreadable record in bucket " + bucket, e);
        }
    }

    /** Returns the length of the common prefix. */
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
