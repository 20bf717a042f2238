package io.actd.extensions.standby;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Parser;
import com.google.protobuf.WireFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Decodes gRPC's messages from bytes that arrive in pieces. It holds one element of a repeated field at a time, such as
 * one event of a watch, so a message may be larger than the heap. Not thread-safe.
 */
final class ResponseDecoder {
    /** A part of a message. */
    sealed interface Part {}

    /** One element of the repeated field. */
    record Element(ByteString bytes) implements Part {}

    /** The end of a message, with all its other fields. */
    record End(ByteString otherFields) implements Part {}

    private static final int PREFIX_BYTES = 5;
    private static final int MAX_OTHER_FIELDS_BYTES = 4 << 20;

    /** A tag and a length or a number, each of which is a varint. */
    private static final int MAX_FIELD_HEAD_BYTES = 20;

    private final int repeatedField;
    private final IntConsumer checkLength;
    private ByteBuffer input = ByteBuffer.allocate(0);
    private ByteString otherFields = ByteString.EMPTY;

    /** The bytes of the current message that are not decoded yet; -1 between messages. */
    private int remaining = -1;

    /**
     * Creates a decoder that expects the beginning of a message.
     *
     * @param repeatedField the number of the field; 0 for none
     * @param checkLength gets the length of each element before it is buffered, and throws if that is too long
     */
    ResponseDecoder(int repeatedField, IntConsumer checkLength) {
        this.repeatedField = repeatedField;
        this.checkLength = checkLength;
    }

    void add(ByteString bytes) {
        int size = input.remaining() + bytes.size();
        if (size > input.capacity()) {
            input = ByteBuffer.allocate(Math.max(size, 2 * input.remaining())).put(input);
        } else if (input.position() == 0) {
            input.position(input.limit()).limit(input.capacity());
        } else {
            input.compact();
        }
        bytes.copyTo(input);
        input.flip();
    }

    /** Returns whether a message has begun, and has not been decoded to its end. */
    boolean isInMessage() {
        return remaining >= 0 || input.hasRemaining();
    }

    /**
     * Returns the next part, or null if more bytes must be added first.
     *
     * @throws IOException if the message is malformed
     */
    @Nullable
    Part next() throws IOException {
        if (remaining < 0) {
            if (input.remaining() < PREFIX_BYTES) return null;
            boolean isCompressed = input.get() != 0;
            remaining = input.getInt();
            require(!isCompressed && remaining >= 0);
        }
        while (remaining > 0) {
            int maxHeadBytes = Math.min(remaining, MAX_FIELD_HEAD_BYTES);
            if (input.remaining() < maxHeadBytes) return null;
            var head = CodedInputStream.newInstance(input.array(), input.position(), maxHeadBytes);
            int tag = head.readTag();
            boolean hasLength = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            require(hasLength || WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_VARINT);
            long value = head.readRawVarint64();
            int headBytes = head.getTotalBytesRead();
            require(!hasLength || (value >= 0 && value <= remaining - headBytes));
            int length = hasLength ? (int) value : 0;
            boolean isElement = hasLength && WireFormat.getTagFieldNumber(tag) == repeatedField;
            if (isElement) checkLength.accept(length);
            else require(length <= MAX_OTHER_FIELDS_BYTES - otherFields.size());
            if (input.remaining() < headBytes + length) return null;
            var field = ByteString.copyFrom(input, headBytes + length);
            remaining -= field.size();
            if (isElement) return new Element(field.substring(headBytes));
            otherFields = otherFields.concat(field);
        }
        var end = new End(otherFields);
        otherFields = ByteString.EMPTY;
        remaining = -1;
        return end;
    }

    private static void require(boolean isWellFormed) throws IOException {
        if (!isWellFormed) throw new IOException("the source has sent a malformed response");
    }

    /** @throws UncheckedIOException if the bytes of a part are not such a message */
    static <M> M parse(Parser<M> parser, ByteString bytes) {
        try {
            return parser.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
    }
}
