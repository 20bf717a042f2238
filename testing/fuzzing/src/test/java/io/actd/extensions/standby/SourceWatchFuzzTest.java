package io.actd.extensions.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.actd.fuzzing.FuzzTarget;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/** The streaming decoder gets one byte at a time, and must find what protobuf's parser finds in the whole message. */
class SourceWatchFuzzTest extends FuzzTarget {
    private static final int PREFIX_BYTES = 5;

    @Override
    protected List<byte[]> seeds() throws IOException {
        var response = TextFormat.parse("""
                canceled: true compact_revision: 2 cancel_reason: 'a'
                events { kv { key: 'a' value: 'b' create_revision: 2 mod_revision: 3 version: 2 lease: 1 } }
                events { type: DELETE kv { key: 'b' mod_revision: 3 } }
                """, WatchResponse.class).toByteArray();
        return List.of(ByteBuffer.allocate(PREFIX_BYTES + response.length)
                .put((byte) 0)
                .putInt(response.length)
                .put(response)
                .array());
    }

    @Override
    protected boolean accepts(byte[] input) {
        var decoder = new ResponseDecoder(
                WatchResponse.EVENTS_FIELD_NUMBER, length -> StandbyException.throwIf(length > 1 << 20, "too long"));
        var decoded = WatchResponse.newBuilder();
        try {
            for (byte next : input) {
                decoder.add(ByteString.copyFrom(new byte[] {next}));
                for (var part = decoder.next(); part != null; part = decoder.next()) {
                    if (part instanceof ResponseDecoder.Element(var event)) decoded.addEvents(Event.parseFrom(event));
                    if (part instanceof ResponseDecoder.End(var otherFields)) {
                        var whole = WatchResponse.parser()
                                .parseFrom(
                                        input,
                                        PREFIX_BYTES,
                                        ByteBuffer.wrap(input).getInt(1));
                        assertEquals(whole, decoded.mergeFrom(otherFields).build());
                        return true;
                    }
                }
            }
            return false;
        } catch (IOException | StandbyException malformed) {
            return false;
        }
    }
}
