package io.actd.pekko.embedded;

import io.actd.client.Store;
import io.actd.extensions.api.Url;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ClusterEvent.MemberEvent;
import org.apache.pekko.cluster.ClusterEvent.MemberRemoved;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * Follows which nodes of the Pekko cluster have the role, and gives their client URLs to this node's client. Joining
 * and unreachable nodes count too: an address is only a hint, and Pekko may need the store's lease before it can admit
 * or remove a node.
 */
final class MemberDiscovery {
    private final EmbeddedSettings settings;
    private final Cluster cluster;
    private final Store store;
    private final Set<UniqueAddress> nodes = ConcurrentHashMap.newKeySet();

    MemberDiscovery(EmbeddedSettings settings, Cluster cluster, Store store) {
        this.settings = settings;
        this.cluster = cluster;
        this.store = store;
        // The node's own member needs no gossip.
        var self = cluster.selfMember();
        if (self.hasRole(settings.role())) nodes.add(self.uniqueAddress());
        setEndpoints();
    }

    /** Returns the peer URLs of the known nodes. Thread-safe. */
    List<Url> peerUrls() {
        return nodes.stream().map(node -> settings.peerUrl(node.address())).toList();
    }

    /** Returns the actor that keeps the nodes up to date. */
    Behavior<MemberEvent> subscriber() {
        return Behaviors.setup(context -> {
            cluster.subscriptions().tell(Subscribe.create(context.getSelf(), MemberEvent.class));
            return Behaviors.receiveMessage(this::onEvent);
        });
    }

    private Behavior<MemberEvent> onEvent(MemberEvent event) {
        // A node that has left is told that all nodes were removed, but it still needs the store.
        if (cluster.isTerminated() || !event.member().hasRole(settings.role())) return Behaviors.same();
        var node = event.member().uniqueAddress();
        boolean changed = event instanceof MemberRemoved ? nodes.remove(node) : nodes.add(node);
        if (changed) setEndpoints();
        return Behaviors.same();
    }

    private void setEndpoints() {
        if (nodes.isEmpty()) return;
        store.setEndpoints(nodes.stream()
                .map(node -> settings.clientUrl(node.address()).text())
                .toArray(String[]::new));
    }
}
