package io.actd.actors.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.persistence.identity.Incarnation;
import io.actd.protocol.api.Member;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class JoinCodecTest {
    private static void assertRoundTrip(DescribeResponse response) {
        assertEquals(response, JoinCodec.decode(JoinCodec.encode(response)));
    }

    @Test
    void everyResponse_survivesRoundTrip() {
        var member = Member.newBuilder()
                .setID(-1)
                .setName("m1")
                .addPeerURLs("http://127.0.0.1:2380")
                .addClientURLs("http://127.0.0.1:2379")
                .setIsLearner(true)
                .build();
        assertRoundTrip(new Described(new ClusterDescription(-7, "3.6.0", List.of(member)), true, false, true, 60));
        assertRoundTrip(new Described(new ClusterDescription(7, "", List.of()), false, true, false, 0));
        var incarnation = new Incarnation(-1, 5, Map.of(-1L, -2L));
        assertRoundTrip(new Described(
                new ClusterDescription(7, "", List.of(member), incarnation, Map.of(-1L, 9L)), false, false, false, 0));
        assertRoundTrip(new JoinMessage.Starting(-7, incarnation));
        assertRoundTrip(new Bootstrapping(-7, -1, -2, Map.of(-1L, -2L, 3L, 4L)));
        assertRoundTrip(new Bootstrapping(7, 1, 2, Map.of()));
        assertRoundTrip(NotReady.INSTANCE);
    }
}
