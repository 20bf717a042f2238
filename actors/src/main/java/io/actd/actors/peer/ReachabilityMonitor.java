package io.actd.actors.peer;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.UniqueAddress;
import org.jspecify.annotations.Nullable;

/**
 * Starts the {@link PekkoCluster} once the member has a peer, keeps it in the Pekko cluster of the Raft leader, and reports its
 * {@link Reachability} (ADR 4).
 *
 * <p>Only the leader forms a Pekko cluster, and downs the nodes that stay unreachable. A member discards its actor system if that is
 * downed, or stays outside the leader's cluster. A quarantine makes a node unreachable, and so ends in the same way.
 *
 * <p>Senders: {@link TcpTransport}, Pekko Cluster and its timers. On failure: resumed.
 */
final class ReachabilityMonitor extends AbstractMatchingBehavior<ReachabilityMonitor.Command> {
    /** Limits how often the time outside the leader's cluster doubles. */
    private static final int MAX_DOUBLINGS = 6;

    sealed interface Command extends DeadLetterSuppression {}

    /** The members in the applied membership. */
    record Members(Collection<PeerAddress> members) implements Command {}

    /** @param memberId 0 if there is no Raft leader */
    record LeaderChanged(long memberId) implements Command {}

    /** @param arteryUrl replaces the address from its peer URLs; empty if that member takes no part in the Pekko cluster */
    record Announced(long memberId, String arteryUrl) implements Command {}

    private record SystemChanged() implements Command {}

    private record Observed(ActorSystem<?> system, ClusterDomainEvent event) implements Command {}

    private record StayedUnreachable(UniqueAddress node) implements Command {}

    private record StayedOutside() implements Command {}

    private final long selfId;
    private final TimerScheduler<Command> timers;
    private final PekkoCluster pekko;
    private final PeerListener listener;
    private final PeerMetrics metrics;
    private final Duration downAfter;
    private final Duration rejoinAfter;
    private final Map<Long, String> announced = new HashMap<>();
    /** The members that have an address in Pekko Cluster, including this one. */
    private final NavigableMap<Long, Address> addresses = new TreeMap<>(Long::compareUnsigned);

    private Collection<PeerAddress> members = List.of();
    private long raftLeader;
    /** Each has a timer for {@link StayedUnreachable}. */
    private Set<UniqueAddress> suspects = Set.of();
    /** Systems that have stayed outside the leader's cluster since one was last inside. */
    private int failedJoins;

    private Reachability reachability = Reachability.NONE;
    /** Null while there is no actor system. */
    private @Nullable PekkoNode node;

    private ReachabilityMonitor(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            long selfId,
            PekkoCluster pekko,
            PeerListener listener,
            PeerMetrics metrics) {
        super(context);
        context.setLoggerName(ReachabilityMonitor.class); // otherwise the logger is named after the timer scheduler
        this.selfId = selfId;
        this.timers = timers;
        this.pekko = pekko;
        this.listener = listener;
        this.metrics = metrics;
        var config = context.getSystem().settings().config();
        this.downAfter = config.getDuration("actd.peer.down-unreachable-after");
        this.rejoinAfter = config.getDuration("actd.peer.rejoin-after");
        var self = context.getSelf();
        pekko.subscribe(() -> self.tell(new SystemChanged()));
    }

    static Behavior<Command> create(long selfId, PekkoCluster pekko, PeerListener listener, PeerMetrics metrics) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new ReachabilityMonitor(context, timers, selfId, pekko, listener, metrics)));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Members(Collection<PeerAddress> applied) -> onMembers(applied);
            case LeaderChanged(long memberId) -> onLeaderChanged(memberId);
            case Announced(long memberId, String arteryUrl) -> announced.put(memberId, arteryUrl);
            case SystemChanged changed -> onSystemChanged();
            case Observed observed -> onObserved(observed);
            case StayedUnreachable stayed -> onStayedUnreachable(stayed.node());
            case StayedOutside stayed -> onStayedOutside();
        }
        if (node == null) publish(Reachability.NONE);
        else update(node);
        return this;
    }

    private void onMembers(Collection<PeerAddress> applied) {
        var ids = applied.stream().map(PeerAddress::memberId).toList();
        for (var member : members) if (!ids.contains(member.memberId())) metrics.peerRemoved(member.memberId());
        members = applied;
        announced.keySet().retainAll(ids);
        if (applied.size() > 1) pekko.start();
    }

    private void onLeaderChanged(long memberId) {
        raftLeader = memberId;
        failedJoins = 0;
        timers.cancel(new StayedOutside());
    }

    private void onSystemChanged() {
        var system = pekko.current().orElse(null);
        if (node != null && node.system == system) return;
        node = null;
        timers.cancelAll();
        if (system == null) return;
        var self = getContext().getSelf();
        try {
            node = new PekkoNode(system, event -> self.tell(new Observed(system, event)));
        } catch (RuntimeException | LinkageError e) {
            pekko.discard(system, e.toString());
        }
    }

    private void onObserved(Observed observed) {
        if (node == null || node.system != observed.system()) return;
        node.apply(observed.event());
        if (node.isDown()) discard("it was downed");
    }

    private void onStayedUnreachable(UniqueAddress suspect) {
        if (node == null) return;
        getContext().getLog().info("downing {} in Pekko Cluster: it stays unreachable", suspect.address());
        node.down(suspect);
    }

    private void onStayedOutside() {
        failedJoins++;
        discard("it stays outside the Pekko cluster of the leader");
    }

    private void discard(String reason) {
        if (node != null) pekko.discard(node.system, reason);
        node = null;
    }

    private void update(PekkoNode current) {
        updateAddresses(current.address());
        var peers = addresses.entrySet().stream()
                .filter(peer -> !peer.getValue().equals(current.address()))
                .map(peer -> current.describe(peer.getKey(), peer.getValue()))
                .toList();
        publish(new Reachability(current.hasJoined(), peers));

        long leader = leader();
        current.join(seeds(leader, current.address()));
        boolean inside = leader == selfId ? current.hasJoined() : reachability.isReachable(leader);
        if (inside) failedJoins = 0;
        if (inside || leader == 0) timers.cancel(new StayedOutside());
        else ensureTimer(new StayedOutside(), rejoinAfter.multipliedBy(1L << Math.min(failedJoins, MAX_DOUBLINGS)));

        var before = suspects;
        suspects = leader == selfId ? current.unreachable() : Set.of();
        for (var suspect : before) if (!suspects.contains(suspect)) timers.cancel(new StayedUnreachable(suspect));
        for (var suspect : suspects) ensureTimer(new StayedUnreachable(suspect), downAfter);
    }

    private void updateAddresses(Address self) {
        addresses.clear();
        for (var member : members) {
            long id = member.memberId();
            var urls = announced.containsKey(id)
                    ? List.of(announced.get(id))
                    : member.peerUrls().stream().sorted().toList();
            if (id == selfId) addresses.put(id, self);
            else if (!pekko.arteryUrl().isEmpty())
                PeerUrl.forArtery(urls).ifPresent(url -> addresses.put(id, url.address(self.system())));
        }
    }

    /** The Raft leader, or 0. If it has no address, the member with the lowest ID that has one takes its part. */
    private long leader() {
        if (addresses.containsKey(raftLeader)) return raftLeader;
        boolean known = members.stream().anyMatch(member -> member.memberId() == raftLeader);
        return known && !addresses.isEmpty() ? addresses.firstKey() : 0;
    }

    /** The leader prefers an existing cluster. That may never admit it, though, because nobody in it downs unreachable nodes. */
    private List<Address> seeds(long leader, Address self) {
        var others = addresses.values().stream()
                .filter(address -> !address.equals(self))
                .distinct();
        if (leader == 0) return others.toList();
        if (leader != selfId)
            return others.filter(address -> address.equals(addresses.get(leader)))
                    .toList();
        return failedJoins > 0
                ? List.of(self)
                : Stream.concat(Stream.of(self), others).toList();
    }

    private void ensureTimer(Command message, Duration delay) {
        if (!timers.isTimerActive(message)) timers.startSingleTimer(message, delay);
    }

    private void publish(Reachability now) {
        if (now.equals(reachability)) return;
        var before = reachability;
        reachability = now;
        listener.onReachability(now);
        for (var member : members) {
            long id = member.memberId();
            if (now.isReachable(id) != before.isReachable(id)) report(id, now.isReachable(id));
        }
    }

    private void report(long peer, boolean reachable) {
        metrics.reachable(peer, reachable);
        if (!reachability.joined() && !reachable) return; // says nothing about the peer
        getContext()
                .getLog()
                .info(
                        "member {} is {} in Pekko Cluster",
                        Long.toHexString(peer),
                        reachable ? "reachable" : "unreachable");
        if (!reachable) listener.onUnreachable(peer);
    }
}
