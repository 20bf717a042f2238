package io.actd.cli.actdctl;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class PrefixStatsTest {
    private final PrefixStats prefixes = new PrefixStats(0, 2);

    private static KeyValue kv(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
    }

    private String counts() {
        return prefixes.sorted().stream()
                .map(count -> count.prefix.toStringUtf8() + " " + count.keys + " " + count.bytes + " " + count.writes)
                .collect(Collectors.joining("; "));
    }

    @Test
    void events_adjustCountsByPreviousValue() {
        prefixes.add(kv("/registry/pods/default/a", "1"));
        prefixes.add(kv("plain", "22"));
        assertEquals("/registry/pods/ 1 25 0;  1 7 0", counts());
        prefixes.add(Event.newBuilder()
                .setKv(kv("/registry/pods/default/a", "333"))
                .setPrevKv(kv("/registry/pods/default/a", "1"))
                .build());
        prefixes.add(Event.newBuilder().setKv(kv("x/y", "")).build());
        prefixes.add(Event.newBuilder()
                .setType(Event.EventType.DELETE)
                .setKv(kv("plain", ""))
                .setPrevKv(kv("plain", "22"))
                .build());
        assertEquals("/registry/pods/ 1 27 1; x/ 1 3 1;  0 0 1", counts());
        assertEquals(1.5, prefixes.report(5, 2).total().getWritesPerSecond());
        prefixes.resetWrites();
        assertEquals("/registry/pods/ 1 27 0; x/ 1 3 0;  0 0 0", counts());
    }
}
