package io.actd.cli.actdctl.kv;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import com.google.protobuf.ByteString;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import org.junit.jupiter.api.Test;

class WatchPositionTest {
    private static WatchResponse created(long revision) {
        return WatchResponse.newBuilder()
                .setHeader(ResponseHeader.newBuilder().setRevision(revision))
                .setCreated(true)
                .build();
    }

    private static WatchResponse events(boolean fragment, long revision, String... keys) {
        var response = WatchResponse.newBuilder().setFragment(fragment);
        for (var key : keys) {
            var kv = KeyValue.newBuilder().setKey(ByteString.copyFromUtf8(key)).setModRevision(revision);
            response.addEvents(Event.newBuilder().setKv(kv));
        }
        return response.build();
    }

    @Test
    void interruptedWithinRevision_resumesWithoutDuplicates() {
        var position = new WatchPosition(0);
        position.advance(created(6));
        assertEquals(events(true, 7, "a", "b"), position.advance(events(true, 7, "a", "b")));

        assertEquals(7, position.resume());
        position.advance(created(9));
        assertNull(position.advance(events(true, 7, "a")));
        assertEquals(events(false, 7, "c"), position.advance(events(false, 7, "b", "c")));
        assertEquals(8, position.resume());
        assertEquals(events(false, 8, "a"), position.advance(events(false, 8, "a")));
    }
}
