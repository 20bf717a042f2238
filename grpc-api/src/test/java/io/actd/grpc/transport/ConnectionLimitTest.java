package io.actd.grpc.transport;

import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.actd.requests.scheduler.Client;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {
    @Test
    void fullPort_closesTheNewestConnectionOfTheLargestAddress() {
        var limit = new ConnectionLimit(3, 0);
        var greedy = new Client(Client.Kind.ADDRESS, "greedy");
        var operator = new Client(Client.Kind.ADDRESS, "operator");
        var channels = Stream.generate(EmbeddedChannel::new).limit(7).toList();
        for (int i = 0; i < 3; i++) assertNull(limit.add(greedy, channels.get(i)));
        assertSame(channels.get(3), limit.add(greedy, channels.get(3)));
        assertSame(channels.get(2), limit.add(operator, channels.get(4)));
        assertSame(channels.get(5), limit.add(operator, channels.get(5)), "a tie evicts nobody");
        channels.getFirst().close();
        assertNull(limit.add(operator, channels.get(6)));
    }
}
