package io.actd.extensions.inspection;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.protobuf.ByteString;
import io.actd.fuzzing.FuzzTarget;
import io.actd.persistence.environment.MemoryBudgets;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * An input is the value of an event, a snapshot and a durable state. It has a problem, or objects of a bounded size.
 */
class PekkoFuzzTest extends FuzzTarget {
    private static final List<ByteString> KEYS = Stream.of(
                    "journal/a\0event/" + "0".repeat(16), "snapshot/a\0" + "0".repeat(16), "state/a")
            .map(ByteString::copyFromUtf8)
            .toList();

    /** The values that the real plugins write. */
    @Override
    protected List<byte[]> seeds() throws IOException {
        var seeds = new ArrayList<byte[]>();
        var fixture = PekkoFuzzTest.class.getResourceAsStream("/pekko-application.json");
        for (var value : new ObjectMapper().readTree(fixture).findValues("value")) {
            if (accepts(value.binaryValue())) seeds.add(value.binaryValue());
        }
        return seeds;
    }

    @Override
    protected boolean accepts(byte[] input) {
        boolean accepted = false;
        for (var key : KEYS) {
            var decoded = new PekkoDecoder(0, MemoryBudgets.unlimited().reserve())
                    .decode(key, ByteString.copyFrom(input))
                    .orElse(null);
            if (decoded == null) continue;
            assertTrue(decoded.getPekkoObjectsCount() <= PekkoDecoder.MAX_EVENTS);
            for (var object : decoded.getPekkoObjectsList()) {
                assertTrue(object.getData().size() <= PekkoDecoder.MAX_DATA_BYTES);
            }
            accepted |= decoded.getProblem().isEmpty();
        }
        return accepted;
    }
}
