package io.actd.extensions.backup.files;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.actd.extensions.backup.LogPages;
import io.actd.persistence.backend.Compressor;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.ReadLogResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * A server response with the time at which it was received.
 *
 * @param millis milliseconds since the epoch
 */
public record ChangeRecord(long millis, Message message) {
    static final byte[] MAGIC = "actdchg1".getBytes(StandardCharsets.US_ASCII);
    static final int HEADER_BYTES = 13;
    static final int CHECKSUM_BYTES = 4;
    static final byte END = 0;
    static final byte COMPRESSED_PAGE = 5;
    /** A larger page is not compressed, so that a record cannot make its reader allocate more. */
    static final int MAX_COMPRESSED_PAGE_BYTES = 16 << 20;

    static byte type(Message message) {
        return switch (message) {
            case WatchResponse events -> 1;
            case HashKVResponse hash -> 2;
            case LeaseTimeToLiveResponse lease -> 3;
            case ReadLogResponse page -> 4;
            default -> throw new IllegalArgumentException("unsupported message type: " + message.getClass());
        };
    }

    static Message parse(byte type, byte[] message) throws InvalidProtocolBufferException {
        return switch (type) {
            case 1 -> WatchResponse.parseFrom(message);
            case 2 -> HashKVResponse.parseFrom(message);
            case 3 -> LeaseTimeToLiveResponse.parseFrom(message);
            case 4 -> requireValidIds(ReadLogResponse.parseFrom(message));
            case COMPRESSED_PAGE -> requireValidIds(ReadLogResponse.parseFrom(decompress(message)));
            default ->
                throw new InvalidProtocolBufferException("unknown record type " + type + ", from a newer version");
        };
    }

    private static byte[] decompress(byte[] message) throws InvalidProtocolBufferException {
        var block = ByteBuffer.wrap(message);
        int length = block.remaining() < Integer.BYTES ? 0 : block.getInt();
        if (length > 0
                && length <= Math.min(MAX_COMPRESSED_PAGE_BYTES, (long) Compressor.MAX_RATIO * block.remaining())) {
            var page = new byte[length];
            if (Compressor.decompress(block, ByteBuffer.wrap(page))) return page;
        }
        throw new InvalidProtocolBufferException("a compressed page is malformed");
    }

    private static ReadLogResponse requireValidIds(ReadLogResponse page) throws InvalidProtocolBufferException {
        if (page.getAfterIndex() < 0
                || LogPages.lastIndex(page) < 0
                || page.getEntriesList().stream().anyMatch(entry -> entry.getTerm() <= 0)) {
            throw new InvalidProtocolBufferException("a log entry has an invalid term or index");
        }
        return page;
    }
}
