package io.actd.actors.peer.pekkocluster;

import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerListener;
import io.actd.actors.peer.PeerMetrics;
import io.actd.actors.peer.PeerUrl;
import io.actd.actors.peer.Reachability;
import io.actd.actors.supervision.AbstractTimerBehavior;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.cluster.ClusterEvent.ClusterDomainEvent;
import org.apache.pekko.cluster.UniqueAddress;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the {@link PekkoCluster} once the member has a peer and a leader, keeps it in the Pekko cluster of the Raft
 * leader, and reports its {@link Reachability} (ADR 4).
 *
 * <p>Only the leader forms a Pekko cluster, and downs the nodes that stay unreachable. A member discards its actor
 * system if that is downed, or stays outside the leader's cluster. A quarantine makes a node unreachable, and so ends
 * in the same way. An actor system has only one address, so a member that is not reached tries its peer URLs in turn.
 *
 * <p>Pekko's heartbeats are rare, to save CPU time. A peer whose connections for Raft are lost is therefore reported as
 * unreachable at once.
 *
 * <p>Senders: the transport, Pekko Cluster and its timers. On failure: restarted, with a new actor system.
 */
public final class ReachabilityMonitor extends AbstractTimerBehavior<ReachabilityMonitor.Command> {
    private static final Logger log = LoggerFactory.getLogger(ReachabilityMonitor.class);

    /** Limits how often the time outside the leader's cluster doubles. */
    private static final int MAX_DOUBLINGS = 6;

    /** The messages of the monitor. */
    public sealed interface Command extends DeadLetterSuppression {}

    /** The members in the applied membership. */
    public record Members(Collection<PeerAddress> members) implements Command {}

    /** Raft has a new leader, or none if the ID is 0. */
    public record LeaderChanged(long memberId) implements Command {}

    /**
     * A peer has named its address in Pekko Cluster, which replaces the one from its peer URLs.
     *
     * @param arteryUrl empty if that member takes no part in the Pekko cluster
     */
    public record Announced(long memberId, String arteryUrl) implements Command {}

    /** This member now has a connection for Raft to that peer, or none. */
    public record ConnectionsChanged(long memberId, boolean connected) implements Command {}

    record SystemChanged() implements Command {}

    private record GaveUp() implements Command {}

    private record Observed(ActorSystem<?> system, ClusterDomainEvent event) implements Command {}

    private record StayedUnreachable(UniqueAddress node) implements Command {}

    private record StayedOutside() implements Command {}

    private record StayedAlone() implements Command {}

    /** The member {@code selfId} with its Pekko Cluster. The listener and the metrics receive each change. */
    public record Dependencies(PekkoCluster pekko, long selfId, PeerListener listener, PeerMetrics metrics) {}

    /** What the transport has said, and does not repeat after a restart of this actor. */
    private static final class Known {
        final Map<Long, String> announced = new HashMap<>();
        final Set<Long> disconnected = new HashSet<>();
        Collection<PeerAddress> members = List.of();
        long raftLeader;
    }

    private final long selfId;
    private final PekkoCluster pekko;
    private final PeerListener listener;
    private final PeerMetrics metrics;
    private final Duration downAfter;
    private final Duration rejoinAfter;

    private final Known known;
    /** The members that have an address in Pekko Cluster, including this one. */
    private final NavigableMap<Long, Address> addresses = new TreeMap<>(Long::compareUnsigned);

    /** Owns the actor system; null until that is needed. */
    private @Nullable ActorRef<PekkoCluster.Discard> child;
    /** Each has a timer for {@link StayedUnreachable}. */
    private Set<UniqueAddress> suspects = Set.of();
    /** Systems that have stayed outside the leader's cluster since one was last inside. */
    private int failedJoins;

    private Reachability reachability = Reachability.NONE;
    /** Null while there is no actor system. */
    private @Nullable PekkoNode node;

    private ReachabilityMonitor(
            ActorContext<Command> context, TimerScheduler<Command> timers, Dependencies dependencies, Known known) {
        super(context, timers);
        this.selfId = dependencies.selfId();
        this.pekko = dependencies.pekko();
        this.listener = dependencies.listener();
        this.metrics = dependencies.metrics();

        this.known = known;
        var config = context.getSystem().settings().config();
        this.downAfter = config.getDuration("actd.peer.down-unreachable-after");
        this.rejoinAfter = config.getDuration("actd.peer.rejoin-after");
        listener.onReachability(reachability);
        onMembers(known.members);
    }

    /** Creates the behavior, which should be restarted on failure. */
    public static Behavior<Command> create(Dependencies dependencies) {
        var known = new Known();
        return setup((context, timers) -> new ReachabilityMonitor(context, timers, dependencies, known));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Members(Collection<PeerAddress> applied) -> onMembers(applied);
            case LeaderChanged(long memberId) -> onLeaderChanged(memberId);
            case Announced(long memberId, String arteryUrl) -> known.announced.put(memberId, arteryUrl);
            case ConnectionsChanged changed -> onConnectionsChanged(changed);
            case SystemChanged changed -> onSystemChanged();
            case Observed observed -> onObserved(observed);
            case StayedUnreachable stayed -> onStayedUnreachable(stayed.node());
            case StayedOutside stayed -> onStayedOutside();
            case StayedAlone stayed -> onStayedAlone();
            case GaveUp gaveUp -> log.error("Pekko Cluster keeps failing; this member continues without it");
        }
        if (node == null) publish(Reachability.NONE);
        else update(node);
        return this;
    }

    private void onMembers(Collection<PeerAddress> applied) {
        var ids = applied.stream().map(PeerAddress::memberId).toList();
        for (var member : known.members) {
            if (!ids.contains(member.memberId())) metrics.peerRemoved(member.memberId());
        }
        known.members = applied;
        known.announced.keySet().retainAll(ids);
        known.disconnected.retainAll(ids);
        startIfNeeded();
    }

    private void onConnectionsChanged(ConnectionsChanged changed) {
        if (changed.connected()) known.disconnected.remove(changed.memberId());
        else known.disconnected.add(changed.memberId());
    }

    private void startIfNeeded() {
        if (child != null || !pekko.isNeeded(known.members.size(), known.raftLeader != 0)) return;
        child = getContext()
                .spawn(pekko.behavior(getContext().getSelf()), "pekko-cluster", DispatcherSelector.blocking());
        getContext().watchWith(child, new GaveUp());
    }

    private void onLeaderChanged(long memberId) {
        known.raftLeader = memberId;
        startIfNeeded();
        failedJoins = 0;
        timers.cancel(new StayedOutside());
    }

    @SuppressWarnings("ReferenceEquality")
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
            pekko.onStartFailed(e);
            discard(system, e.toString());
        }
    }

    @SuppressWarnings("ReferenceEquality")
    private void onObserved(Observed observed) {
        if (node == null || node.system != observed.system()) return;
        node.apply(observed.event());
        if (node.isDown()) discard(node.system, "it was downed");
    }

    private void onStayedUnreachable(UniqueAddress suspect) {
        if (node == null) return;
        log.info("downing {} in Pekko Cluster: it stays unreachable", suspect.address());
        node.down(suspect);
    }

    private void onStayedOutside() {
        failedJoins++;
        // One failure is usual after a partition, and says nothing about the URL.
        if (failedJoins > 1) pekko.rotate(urlsOf(selfId));
        if (node != null) discard(node.system, "it stays outside the Pekko cluster of the leader");
    }

    private void onStayedAlone() {
        pekko.rotate(urlsOf(selfId));
        if (node != null) discard(node.system, "no member has joined it at this peer URL");
    }

    private void discard(ActorSystem<?> system, String reason) {
        if (child != null) child.tell(new PekkoCluster.Discard(system, reason));
        node = null;
    }

    private void update(PekkoNode current) {
        updateAddresses(current);
        var peers = addresses.entrySet().stream()
                .filter(peer -> !peer.getValue().equals(current.address()))
                .map(peer ->
                        current.describe(peer.getKey(), peer.getValue(), !known.disconnected.contains(peer.getKey())))
                .toList();
        publish(new Reachability(current.hasJoined(), peers));

        long leader = leader();
        current.join(seeds(leader, current.address()));
        boolean inside = leader == selfId ? current.hasJoined() : reachability.isReachable(leader);
        if (inside) failedJoins = 0;
        if (inside || leader == 0) timers.cancel(new StayedOutside());
        else ensureTimer(new StayedOutside(), rejoinAfter.multipliedBy(1L << Math.min(failedJoins, MAX_DOUBLINGS)));

        // This time does not double, so that each URL of the leader eventually meets each URL of a follower.
        boolean alone = !peers.isEmpty() && addresses.keySet().stream().noneMatch(reachability::isReachable);
        if (leader == selfId && inside && alone && urlsOf(selfId).size() > 1) {
            ensureTimer(new StayedAlone(), rejoinAfter.multipliedBy(2));
        } else {
            timers.cancel(new StayedAlone());
        }

        var before = suspects;
        suspects = leader == selfId ? current.unreachable() : Set.of();
        for (var suspect : before) {
            if (!suspects.contains(suspect)) timers.cancel(new StayedUnreachable(suspect));
        }
        for (var suspect : suspects) ensureTimer(new StayedUnreachable(suspect), downAfter);
    }

    private void updateAddresses(PekkoNode current) {
        addresses.clear();
        for (var member : known.members) {
            long id = member.memberId();
            var possible = addressesOf(id, current.address());
            if (id == selfId) {
                addresses.put(id, current.address());
            } else if (!pekko.arteryUrl.isEmpty() && !possible.isEmpty()) {
                addresses.put(
                        id,
                        possible.stream().filter(current::contains).findFirst().orElse(possible.getFirst()));
            }
        }
    }

    private List<Address> addressesOf(long id, Address self) {
        return urlsOf(id).stream().map(url -> url.address(self.system())).toList();
    }

    /** Returns the URLs that a member's actor system may have, beginning with the one that it tries first. */
    private List<PeerUrl> urlsOf(long id) {
        var listed = PeerUrl.forArtery(known.members.stream()
                .filter(member -> member.memberId() == id)
                .flatMap(member -> member.peerUrls().stream())
                .sorted()
                .toList());
        var announced = id == selfId ? pekko.arteryUrl : known.announced.get(id);
        if (announced == null) return listed;
        var first = PeerUrl.forArtery(List.of(announced));
        // If the membership lacks the announced URL, its URLs may be outdated and lead to another member.
        if (first.isEmpty() || !listed.containsAll(first)) return first;
        return Stream.concat(first.stream(), listed.stream())
                .filter(url -> url.tls() == first.getFirst().tls())
                .distinct()
                .toList();
    }

    /** The Raft leader, or 0. If it has no address, the member with the lowest ID that has one takes its part. */
    private long leader() {
        if (addresses.containsKey(known.raftLeader)) return known.raftLeader;
        boolean listed = known.members.stream().anyMatch(member -> member.memberId() == known.raftLeader);
        return listed && !addresses.isEmpty() ? addresses.firstKey() : 0;
    }

    /**
     * The leader prefers an existing cluster. That may never admit it, though, because nobody in it downs unreachable
     * nodes.
     */
    private List<Address> seeds(long leader, Address self) {
        var others = addresses.values().stream()
                .filter(address -> !address.equals(self))
                .distinct();
        if (leader == 0) return others.toList();
        // Artery warns of each attempt under a wrong address, so the leader's further URLs are tried only after a
        // failure.
        if (leader != selfId) {
            return addressesOf(leader, self).stream()
                    .filter(address -> !address.equals(self))
                    .limit(failedJoins > 0 ? Long.MAX_VALUE : 1)
                    .toList();
        }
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
        for (var member : known.members) {
            long id = member.memberId();
            if (now.isReachable(id) != before.isReachable(id)) report(id, now.isReachable(id));
        }
    }

    private void report(long peer, boolean reachable) {
        metrics.reachable(peer, reachable);
        if (!reachability.joined() && !reachable) return; // says nothing about the peer
        log.info("member {} is {} in Pekko Cluster", Long.toHexString(peer), reachable ? "reachable" : "unreachable");
    }
}
