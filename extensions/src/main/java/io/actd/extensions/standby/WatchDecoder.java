package io.actd.extensions.standby;

import com.google.common.io.ByteStreams;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.actd.persistence.backend.RecordCodec;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Consumer;
import java.util.function.IntConsumer;

/**
 * Decodes the gRPC messages of a watch, and holds one event at a time.
 *
 * @param checkLength gets the length of each field before it is read, and throws if that is too long
 */
record WatchDecoder(InputStream bytes, IntConsumer checkLength) {
    private static final int BUFFER_BYTES = 16 << 10;

    /**
     * Reads the next response, passes on its events, and returns whether and why it cancels the watch.
     *
     * @throws IOException if the response is malformed or incomplete
     */
    WatchResponse next(Consumer<Event> events) throws IOException {
        var prefix = new DataInputStream(bytes);
        boolean compressed = prefix.readBoolean();
        int length = prefix.readInt();
        if (compressed || length < 0) throw new IOException("the source has sent a malformed gRPC message");
        var in = CodedInputStream.newInstance(ByteStreams.limit(bytes, length), Math.clamp(length, 16, BUFFER_BYTES));
        var response = WatchResponse.newBuilder();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            int field = WireFormat.getTagFieldNumber(tag);
            switch (WireFormat.getTagWireType(tag)) {
                case WireFormat.WIRETYPE_VARINT -> {
                    long value = in.readInt64();
                    if (field == WatchResponse.CANCELED_FIELD_NUMBER) response.setCanceled(value != 0);
                    if (field == WatchResponse.COMPACT_REVISION_FIELD_NUMBER) response.setCompactRevision(value);
                }
                case WireFormat.WIRETYPE_LENGTH_DELIMITED -> {
                    int size = in.readRawVarint32();
                    checkLength.accept(size);
                    var value = in.readRawBytes(size);
                    if (field == WatchResponse.EVENTS_FIELD_NUMBER) events.accept(Event.parseFrom(value));
                    if (field == WatchResponse.CANCEL_REASON_FIELD_NUMBER) {
                        response.setCancelReason(RecordCodec.text(value));
                    }
                }
                default -> throw new IOException("the source has sent a malformed watch response");
            }
        }
        if (in.getTotalBytesRead() < length) throw new EOFException("the source has sent an incomplete watch response");
        return response.build();
    }
}
