package io.actd.actors.peer.pekkocluster;

import io.actd.actors.peer.Reachability;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.cluster.typed.JoinSeedNodes;
import org.apache.pekko.cluster.typed.Subscribe;

/**
 * One actor system as a node of a Pekko cluster, with the view that its events give. Confined to the
 * {@link ReachabilityMonitor}.
 */
final class PekkoNode {
    final ActorSystem<?> system;
    private final Cluster cluster;
    private final UniqueAddress self;
    private final Map<UniqueAddress, Member> nodes = new HashMap<>();
    private final Set<UniqueAddress> unreachable = new HashSet<>();
    private List<Address> seeds = List.of();
    private boolean down;

    /** @param events receives the events for {@link #apply}, on a thread of that system */
    PekkoNode(ActorSystem<?> system, Consumer<ClusterDomainEvent> events) {
        this.system = system;
        this.cluster = Cluster.get(system);
        this.self = cluster.selfMember().uniqueAddress();
        var subscriber = Behaviors.<ClusterDomainEvent>receiveMessage(event -> {
            if (event instanceof ClusterEvent.MemberEvent || event instanceof ClusterEvent.ReachabilityEvent) {
                events.accept(event);
            }
            return Behaviors.same();
        });
        cluster.subscriptions()
                .tell(Subscribe.create(
                        system.systemActorOf(subscriber, "subscriber", Props.empty()), ClusterDomainEvent.class));
    }

    void apply(ClusterDomainEvent event) {
        switch (event) {
            case ClusterEvent.UnreachableMember lost ->
                unreachable.add(lost.member().uniqueAddress());
            case ClusterEvent.ReachableMember found ->
                unreachable.remove(found.member().uniqueAddress());
            case ClusterEvent.MemberEvent changed -> onMember(changed.member());
            default -> {}
        }
    }

    private void onMember(Member member) {
        var address = member.uniqueAddress();
        if (member.status().equals(MemberStatus.down()) || member.status().equals(MemberStatus.removed())) {
            nodes.remove(address);
            unreachable.remove(address);
            down |= address.equals(self);
        } else {
            nodes.put(address, member);
        }
    }

    Address address() {
        return self.address();
    }

    boolean hasJoined() {
        return nodes.containsKey(self);
    }

    boolean contains(Address address) {
        return nodes.keySet().stream().anyMatch(node -> node.address().equals(address));
    }

    /** Whether it was downed or removed, which is final. */
    boolean isDown() {
        return down;
    }

    /**
     * Joins the cluster of one of these nodes, unless it has joined. If it finds none and is the first of them, it
     * forms one.
     */
    void join(List<Address> addresses) {
        if (hasJoined() || addresses.isEmpty() || addresses.equals(seeds)) return;
        seeds = addresses;
        cluster.manager().tell(new JoinSeedNodes(seeds));
    }

    /** The nodes that are not down, and that some node cannot reach. */
    Set<UniqueAddress> unreachable() {
        return unreachable.stream().filter(nodes::containsKey).collect(Collectors.toSet());
    }

    void down(UniqueAddress node) {
        cluster.manager().tell(new Down(node.address()));
    }

    /** Describes the member whose actor system has that address. */
    Reachability.Peer describe(long memberId, Address address, boolean connected) {
        var node = nodes.values().stream()
                .filter(other -> other.address().equals(address))
                .findAny()
                .orElse(null);
        if (node == null) return new Reachability.Peer(memberId, address.toString(), null, false, "", false);
        var zone = node.getRoles().stream()
                .filter(role -> role.startsWith(PekkoConfig.ZONE_ROLE))
                .map(role -> role.substring(PekkoConfig.ZONE_ROLE.length()))
                .findAny()
                .orElse("");
        boolean reachable = connected && !unreachable.contains(node.uniqueAddress());
        boolean outdated =
                nodes.values().stream().anyMatch(other -> PekkoConfig.isLater(other.appVersion(), node.appVersion()));
        return new Reachability.Peer(memberId, address.toString(), node.status().toString(), reachable, zone, outdated);
    }
}
