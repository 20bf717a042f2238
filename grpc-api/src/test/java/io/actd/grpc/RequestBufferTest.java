package io.actd.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.grpc.limit.RequestBuffer;
import io.actd.persistence.environment.MemoryBudgets;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.Test;

class RequestBufferTest {
    @Test
    void oneByteChunks_areChargedWithOverheadUntilTaken() {
        var memory = MemoryBudgets.unlimited();
        var buffer = new RequestBuffer(memory);
        for (int i = 0; i < 1000; i++) buffer.add(ByteString.fromInts(i));
        assertTrue(buffer.tryReserve(0));
        assertTrue(memory.usedBytes() > 40_000);

        assertTrue(buffer.take(999).isCompact());
        assertTrue(buffer.tryReserve(0));
        assertTrue(memory.usedBytes() < 100);
        assertEquals(ByteString.fromInts(999), buffer.bytes());
    }
}
