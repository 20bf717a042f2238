package io.actd.pekko.persistence;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class EventLoaderTest {
    private static List<Integer> readSizes(IntStream revisions) {
        var pointers = revisions
                .mapToObj(revision -> new KeyValue(Bytes.of("k"), Bytes.EMPTY, revision, revision, 1, 0))
                .map(origin -> new EventLoader.Pointer(origin, "p", Keys.key("k"), true))
                .toList();
        return EventLoader.split(pointers).stream().map(List::size).toList();
    }

    @Test
    void eventsThatEachMayFillARequest_areReadEightAtATime() {
        assertEquals(List.of(8, 8, 4), readSizes(IntStream.range(0, 20)));
    }

    @Test
    void eventsThatShareRevisions_fillTheOperationsOfARead() {
        assertEquals(List.of(64, 64, 22), readSizes(IntStream.range(0, 150).map(i -> i / 50)));
    }
}
