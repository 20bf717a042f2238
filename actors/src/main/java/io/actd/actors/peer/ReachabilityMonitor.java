package io.actd.actors.peer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.typed.Cluster;
import org.apache.pekko.cluster.typed.Down;
import org.apache.pekko.cluster.typed.JoinSeedNodes;
import org.apache.pekko.cluster.typed.Subscribe;
import org.apache.pekko.remote.artery.ThisActorSystemQuarantinedEvent;
import org.jspecify.annotations.Nullable;

/**
 * Starts the {@link PekkoCluster} once the member has a peer, joins it, and tracks its {@link Reachability}.
 *
 * <p>A member announces its address when it connects; until then the address is derived from its peer URLs. The seed
 * nodes are the members' addresses, lowest member ID first. That member bootstraps the Pekko cluster if it finds none.
 * An unreachable peer is only reported to the {@link PeerListener}. A node is downed only if it has also been removed
 * from the membership and stays unreachable for a while.
 */
final class ReachabilityMonitor extends AbstractMatchingBehavior<ReachabilityMonitor.Command> {
    sealed interface Command {}

    /** The members in the applied membership. */
    record Members(Collection<PeerAddress> members) implements Command {}

    /** @param arteryUrl empty if that member takes no part in the Pekko cluster */
    record Announced(long memberId, String arteryUrl) implements Command {}

    private record Started(ActorSystem<?> system) implements Command {}

    private record MemberSeen(ClusterEvent.MemberEvent event) implements Command {}

    private record ReachabilitySeen(ClusterEvent.ReachabilityEvent event) implements Command {}

    private record Quarantined(Address by) implements Command {}

    private record Forget(UniqueAddress removed) implements Command {}

    private final long selfId;
    private final TimerScheduler<Command> timers;
    private final PekkoCluster pekko;
    private final Consumer<Reachability> onChange;
    private final PeerListener listener;
    private final PeerMetrics metrics;
    private final Duration forgetAfter;
    private final Map<UniqueAddress, Member> seen = new HashMap<>();
    private final Set<UniqueAddress> unreachable = new HashSet<>();
    private Map<Long, Address> peers = Map.of();
    private Collection<PeerAddress> members = List.of();
    private final Map<Long, String> announced = new HashMap<>();
    private List<Address> seeds = List.of();
    private Reachability reachability = Reachability.NONE;
    /** Null until {@link Started}. */
    private @Nullable Cluster cluster;

    private ReachabilityMonitor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            long selfId,
            PekkoCluster pekko,
            Consumer<Reachability> onChange,
            PeerListener listener,
            PeerMetrics metrics) {
        super(context);
        context.setLoggerName(ReachabilityMonitor.class); // otherwise the logger is named after the timer scheduler
        this.selfId = selfId;
        this.timers = timers;
        this.onChange = onChange;
        this.listener = listener;
        this.metrics = metrics;
        this.forgetAfter = context.getSystem().settings().config().getDuration("actd.peer.forget-removed-after");
        this.pekko = pekko;
        var self = context.getSelf();
        pekko.started().thenAccept(system -> self.tell(new Started(system)));
    }

    /** @param onChange called with each new view of the cluster, on the actor's thread */
    static Behavior<Command> create(
            long selfId,
            PekkoCluster pekko,
            Consumer<Reachability> onChange,
            PeerListener listener,
            PeerMetrics metrics) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new ReachabilityMonitor(context, timers, selfId, pekko, onChange, listener, metrics)));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Members(Collection<PeerAddress> applied) -> onMembers(applied);
            case Announced(long memberId, String arteryUrl) -> onAnnounced(memberId, arteryUrl);
            case Started(ActorSystem<?> system) -> onStarted(system);
            case MemberSeen(ClusterEvent.MemberEvent event) -> onMember(event.member());
            case ReachabilitySeen(ClusterEvent.ReachabilityEvent event) -> onReachability(event);
            case Quarantined(Address by) ->
                getContext()
                        .getLog()
                        .warn(
                                "{} has quarantined this actor system: Pekko Cluster's view is stale until this member restarts. Raft is not affected",
                                by);
            case Forget(UniqueAddress removed) -> onForget(removed);
        }
        publish();
        return this;
    }

    private void onStarted(ActorSystem<?> system) {
        var context = getContext();
        cluster = Cluster.get(system);
        cluster.subscriptions()
                .tell(Subscribe.create(
                        context.messageAdapter(ClusterEvent.MemberEvent.class, MemberSeen::new),
                        ClusterEvent.MemberEvent.class));
        cluster.subscriptions()
                .tell(Subscribe.create(
                        context.messageAdapter(ClusterEvent.ReachabilityEvent.class, ReachabilitySeen::new),
                        ClusterEvent.ReachabilityEvent.class));
        system.eventStream()
                .tell(new EventStream.Subscribe<>(
                        ThisActorSystemQuarantinedEvent.class,
                        context.messageAdapter(
                                ThisActorSystemQuarantinedEvent.class,
                                event -> new Quarantined(event.remoteAddress().address()))));
        updateAddresses();
    }

    private void onMembers(Collection<PeerAddress> applied) {
        members = applied;
        if (applied.size() > 1) pekko.start();
        announced.keySet().retainAll(applied.stream().map(PeerAddress::memberId).toList());
        updateAddresses();
    }

    private void onAnnounced(long memberId, String arteryUrl) {
        announced.put(memberId, arteryUrl);
        updateAddresses();
    }

    private void updateAddresses() {
        if (cluster == null) return;
        boolean isolated = pekko.arteryUrl().isEmpty();
        var self = cluster.selfMember().address();
        var addresses = new HashMap<Long, Address>();
        for (var member : members) {
            long id = member.memberId();
            var urls = announced.containsKey(id)
                    ? List.of(announced.get(id))
                    : member.peerUrls().stream().sorted().toList();
            if (id == selfId) addresses.put(id, self);
            else if (!isolated) PeerUrl.forArtery(urls).ifPresent(url -> addresses.put(id, url.address(self.system())));
        }
        peers = addresses;
        var current = ids().stream().map(peers::get).distinct().toList();
        if (!reachability.joined() && !current.isEmpty() && !current.equals(seeds)) {
            seeds = current;
            cluster.manager().tell(new JoinSeedNodes(seeds));
        }
        unreachable.forEach(this::considerForgetting);
    }

    private List<Long> ids() {
        return peers.keySet().stream().sorted(Long::compareUnsigned).toList();
    }

    private void onMember(Member member) {
        if (!member.status().equals(MemberStatus.removed())) {
            seen.put(member.uniqueAddress(), member);
            return;
        }
        seen.remove(member.uniqueAddress());
        unreachable.remove(member.uniqueAddress());
        timers.cancel(member.uniqueAddress());
    }

    private void onReachability(ClusterEvent.ReachabilityEvent event) {
        var address = event.member().uniqueAddress();
        switch (event) {
            case ClusterEvent.UnreachableMember lost -> {
                unreachable.add(address);
                considerForgetting(address);
            }
            default -> {
                unreachable.remove(address);
                timers.cancel(address);
            }
        }
    }

    private void considerForgetting(UniqueAddress node) {
        if (!peers.isEmpty() && !peers.containsValue(node.address()) && !timers.isTimerActive(node)) {
            timers.startSingleTimer(node, new Forget(node), forgetAfter);
        }
    }

    private void onForget(UniqueAddress removed) {
        if (cluster == null || !unreachable.contains(removed) || peers.containsValue(removed.address())) return;
        getContext().getLog().info("downing {} in Pekko Cluster: it was removed and is unreachable", removed.address());
        cluster.manager().tell(new Down(removed.address()));
    }

    private void publish() {
        if (cluster == null) return;
        var self = cluster.selfMember().uniqueAddress();
        var list = new ArrayList<Reachability.Peer>();
        for (long id : ids()) {
            var address = peers.get(id);
            if (address == null || address.equals(self.address())) continue;
            var member = latest(address);
            boolean reachable = member != null
                    && !member.status().equals(MemberStatus.down())
                    && !unreachable.contains(member.uniqueAddress());
            var state = member == null ? "Absent" : member.status().toString();
            list.add(new Reachability.Peer(id, address.toString(), state, reachable, "", false));
        }
        var before = reachability;
        reachability = new Reachability(seen.containsKey(self), list);
        onChange.accept(reachability);
        if (!reachability.equals(before)) listener.onReachability(reachability);
        for (var peer : before.peers()) if (!peers.containsKey(peer.memberId())) metrics.peerRemoved(peer.memberId());
        for (var peer : list) if (peer.reachable() != before.isReachable(peer.memberId())) report(peer);
    }

    /** The node at that address. If the Pekko cluster knows several, one that is not down. */
    private @Nullable Member latest(Address address) {
        return seen.values().stream()
                .filter(member -> member.address().equals(address))
                .max(Comparator.comparing((Member member) -> !member.status().equals(MemberStatus.down())))
                .orElse(null);
    }

    private void report(Reachability.Peer peer) {
        getContext()
                .getLog()
                .info(
                        "member {} at {} is {}",
                        Long.toHexString(peer.memberId()),
                        peer.address(),
                        peer.reachable() ? "reachable" : "unreachable");
        metrics.reachable(peer.memberId(), peer.reachable());
        if (!peer.reachable()) listener.onUnreachable(peer.memberId());
    }
}
