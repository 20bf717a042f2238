package io.actd.simulation.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.actd.actors.peer.PeerIdentity;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.protocol.peer.PeerProto;
import io.actd.simulation.cluster.SimulatedNetwork.Link;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.Trace;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests network faults on the links of two members. */
class SimulatedNetworkTest {
    private static final NetworkFaults LOSES_ALL = new NetworkFaults(0, 1000, 0, 0);
    private static final NetworkFaults REPEATS_ALL = new NetworkFaults(0, 0, 1000, 0);
    private static final NetworkFaults SLOW = new NetworkFaults(1_000_000, 0, 0, 0);
    private static final NetworkFaults SLOW_BY_A_SECOND = new NetworkFaults(1_000_000_000, 0, 0, 0);
    private static final Link FIRST_TO_SECOND = new Link(1, 2);

    private final SplittableRandom random = new SplittableRandom(1);
    private final RunQueue queue = new RunQueue(random.split(), new Trace(null));
    private final SimulatedNetwork network = new SimulatedNetwork(queue, random.split(), message -> {});
    private final List<Long> arrivedFrom = new ArrayList<>();
    private final PeerTransport first = open(1);
    private final PeerTransport second = open(2);

    private PeerTransport open(long id) {
        return network.open(
                new VirtualProcess("m" + id, queue, 1),
                new PeerIdentity(7, id),
                "http://m" + id + ":2380",
                new PeerListener() {
                    @Override
                    public void onMessage(PeerMessage message) {
                        arrivedFrom.add(message.from());
                    }

                    @Override
                    public void onUnreachable(long peer) {}
                });
    }

    /** Lets both members send a message, and returns the senders of those that arrive. */
    private List<Long> exchange() {
        arrivedFrom.clear();
        first.send(new PeerMessage.Leaving(1, 2, PeerProto.Leaving.getDefaultInstance()));
        second.send(new PeerMessage.Leaving(2, 1, PeerProto.Leaving.getDefaultInstance()));
        long later = queue.now() + 1_000_000_000L;
        while (queue.step(later)) {}
        return arrivedFrom.stream().sorted().toList();
    }

    @Test
    void faultInOneDirection_doesNotAffectReverse() {
        var window = network.addFaults(LOSES_ALL, FIRST_TO_SECOND::equals);
        assertEquals(List.of(2L), exchange());
        assertEquals(1, window.hits());
        network.removeFaults(window);
        assertEquals(List.of(1L, 2L), exchange());
    }

    @Test
    void overlappingFaults_endIndependently() {
        var one = network.addFaults(LOSES_ALL, FIRST_TO_SECOND::equals);
        network.addFaults(LOSES_ALL, link -> true);
        network.removeFaults(one);
        assertEquals(List.of(), exchange());
    }

    @Test
    void overlappingFaults_combineAndCountSeparately() {
        var slow = network.addFaults(SLOW, FIRST_TO_SECOND::equals);
        var slower = network.addFaults(SLOW, link -> true);
        var repeats = network.addFaults(REPEATS_ALL, FIRST_TO_SECOND::equals);
        assertEquals(List.of(1L, 1L, 2L), exchange());
        assertEquals(List.of(2L, 3L, 1L), List.of(slow.hits(), slower.hits(), repeats.hits()));
    }

    @Test
    void messageOnDisconnectedLink_countsForPartitionOnly() {
        network.disconnect(FIRST_TO_SECOND);
        var window = network.addFaults(LOSES_ALL, FIRST_TO_SECOND::equals);
        assertEquals(List.of(2L), exchange());
        assertEquals(List.of(1L, 0L), List.of(network.droppedByPartition(FIRST_TO_SECOND), window.hits()));
    }

    @Test
    void restartedProcess_overtakesMessagesOfPredecessor() {
        var slow = network.addFaults(SLOW_BY_A_SECOND, FIRST_TO_SECOND::equals);
        first.send(new PeerMessage.Leaving(1, 2, PeerProto.Leaving.getDefaultInstance()));
        network.removeFaults(slow);
        open(1).send(new PeerMessage.Leaving(1, 2, PeerProto.Leaving.getDefaultInstance()));
        while (queue.step(10_000_000)) {}
        assertEquals(List.of(1L), arrivedFrom);
        while (queue.step(2_000_000_000L)) {}
        assertEquals(List.of(1L, 1L), arrivedFrom);
    }
}
