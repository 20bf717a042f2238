package io.actd.peer;

import io.actd.environment.Environment;
import io.actd.environment.Memory.Holder;
import io.actd.supervision.Supervised;
import java.util.List;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.jspecify.annotations.Nullable;

/**
 * The network between real processes. Messages travel by {@link Link}s and by Artery; a Pekko cluster shows operators which members
 * are reachable. The actor system must be configured by {@link PeerConfig}.
 */
public final class TcpNetwork implements PeerNetwork {
    static final String PEERS = "peers";
    static final String SNAPSHOTS = "snapshots";

    private final PeerMetrics metrics;
    private final Environment environment;
    private final Consumer<List<String>> onOtherHistory;
    private volatile ClusterSight sight = ClusterSight.NONE;
    private volatile @Nullable ActorRef<Packet> inbox;

    /**
     * @param onOtherHistory gets the peer URLs of each sender whose messages are dropped because they belong to another history,
     *     about twice per election timeout; called on any thread, must not block
     */
    public TcpNetwork(PeerMetrics metrics, Environment environment, Consumer<List<String>> onOtherHistory) {
        this.onOtherHistory = onOtherHistory;
        this.metrics = metrics;
        this.environment = environment;
    }

    /** The port for the connections of other members. It drops their packets until the network is {@link #open}. */
    public PeerPort port(ActorSystem<?> system) {
        return new PeerPort(system.classicSystem(), packet -> {
            var to = inbox;
            if (to != null) to.tell(packet);
        });
    }

    @Override
    public PeerTransport open(ActorContext<?> guardian, PeerIdentity self, PeerListener listener) {
        var path = guardian.getSelf().path().toStringWithoutAddress();
        if (!path.equals("/user")) throw new IllegalArgumentException("peers look below /user, not " + path);
        var system = guardian.getSystem();
        var clock = environment.clock();
        inbox = resumed(guardian, PeerInbox.create(self, listener, onOtherHistory, metrics, clock), PEERS);
        resumed(guardian, PeerInbox.create(self, listener, onOtherHistory, metrics, clock), SNAPSHOTS);
        resumed(guardian, LossWatch.create(listener, metrics, clock), "loss-watch");
        var clusterView =
                resumed(guardian, ClusterView.create(seen -> sight = seen, listener, metrics), "cluster-view");
        var memory = environment.memory().of(Holder.PEERS);
        return new TcpTransport(
                self, system, listener, clusterView, memory, metrics, new Complaints(system.log(), clock));
    }

    private <T> ActorRef<T> resumed(ActorContext<?> guardian, Behavior<T> behavior, String name) {
        return guardian.spawn(Supervised.resumed(behavior, environment.failpoints()), name);
    }

    /** The other members as the Pekko cluster sees them now. Safe for any thread. */
    public ClusterSight sight() {
        return sight;
    }
}
