package io.actd.ctl.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.protobuf.ByteString;
import io.actd.protocol.mvcc.KeyValue;
import java.nio.ByteBuffer;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class RpcStreamTest {
    @Test
    void callerBehindByManyBytes_blocksTheReaderOfTheConnection() throws InterruptedException {
        var message = KeyValue.newBuilder()
                .setValue(ByteString.copyFrom(new byte[2 << 20]))
                .build();
        int size = message.getSerializedSize();
        var frame = ByteBuffer.allocate(5 + size).put((byte) 0).putInt(size).put(message.toByteArray());
        var stream = new RpcStream(null, 1, 0);
        var reader = Thread.ofPlatform().daemon().start(() -> {
            for (int i = 0; i < 8; i++) stream.data(frame.array());
        });
        while (reader.isAlive() && reader.getState() != Thread.State.WAITING) Thread.yield();
        assertEquals(Thread.State.WAITING, reader.getState());
        for (int i = 0; i < 8; i++) assertEquals(message, stream.next(KeyValue.parser(), TimeUnit.MINUTES.toNanos(1)));
    }
}
