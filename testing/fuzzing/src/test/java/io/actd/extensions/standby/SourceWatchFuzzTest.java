package io.actd.extensions.standby;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.TextFormat;
import io.actd.fuzzing.FuzzTarget;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** The streaming decoder must find the events that protobuf's parser finds in the whole message. */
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
        var decoder = new WatchDecoder(
                new ByteArrayInputStream(input), length -> StandbyException.throwIf(length > 1 << 20, "too long"));
        var events = new ArrayList<Event>();
        try {
            var decoded = decoder.next(events::add);
            var whole = WatchResponse.parser()
                    .parseFrom(input, PREFIX_BYTES, ByteBuffer.wrap(input).getInt(1));
            assertEquals(whole.getEventsList(), events);
            assertEquals(whole.getCompactRevision(), decoded.getCompactRevision());
            return true;
        } catch (IOException | StandbyException malformed) {
            return false;
        }
    }
}
