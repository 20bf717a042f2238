package io.actd.node.server;

import io.actd.actors.member.MemberApi;
import io.actd.actors.peer.TcpNetwork;
import io.actd.node.config.ManagedFlags;
import io.actd.node.config.PeerDiscovery;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.join.JoinRequest;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a member with managed membership in contact with the processes that discovery finds. From them it learns that it was removed,
 * even if all peers that it knew are gone, or that its cluster is a duplicate. It also has the leader record its peer URLs if they
 * have changed.
 */
final class DiscoveryMonitor {
    private static final Logger log = LoggerFactory.getLogger(DiscoveryMonitor.class);
    private static final Duration PERIOD = Duration.ofSeconds(2);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);
    private static final int ROUNDS_PER_WARNING = 5;

    private final TcpNetwork network;
    private final ManagedFlags flags;
    private final MemberApi member;
    private final DuplicateBootstrapMonitor duplicateBootstrap;
    private final Runnable onRemoved;
    private final AtomicBoolean polling = new AtomicBoolean();
    private final AtomicReference<@Nullable String> warning = new AtomicReference<>();
    /** The peer URLs in the latest description from a member with a leader. */
    private volatile List<String> reportedUrls = List.of();
    /** Guarded by {@link #polling}. */
    private int round;

    /** @param onRemoved may run repeatedly, on any thread */
    DiscoveryMonitor(
            TcpNetwork network,
            ManagedFlags flags,
            MemberApi member,
            DuplicateBootstrapMonitor duplicateBootstrap,
            Runnable onRemoved) {
        this.network = network;
        this.flags = flags;
        this.member = member;
        this.duplicateBootstrap = duplicateBootstrap;
        this.onRemoved = onRemoved;
    }

    /** Polls until the actor system terminates. */
    void start(ActorSystem<?> system) {
        Runnable tick = () -> {
            if (!polling.compareAndSet(false, true)) return;
            Thread.startVirtualThread(() -> {
                try {
                    poll();
                } finally {
                    polling.set(false);
                }
            });
        };
        system.scheduler().scheduleWithFixedDelay(Duration.ZERO, PERIOD, tick, system.executionContext());
    }

    /** Blocks on DNS. */
    private void poll() {
        var due = ++round % ROUNDS_PER_WARNING == 0 ? warning.getAndSet(null) : null;
        if (due != null) log.warn(due);
        var discovered = PeerDiscovery.resolve(flags.discoveryUrls());
        var request = ClusterInfoRequest.newBuilder().setAbout(member.memberId());
        var self = member.state().members().find(member.memberId());
        var ownUrls = flags.process().getPeerUrlsList();
        boolean moved = self != null && !Set.copyOf(self.getPeerURLsList()).equals(Set.copyOf(ownUrls));
        boolean hasLeader = member.status().hasLeader();
        if (hasLeader && !moved) {
            ask(discovered.get(Math.floorMod(round, discovered.size())), request.build());
            return;
        }
        if (moved && !hasLeader && round % ROUNDS_PER_WARNING == 0)
            log.warn(
                    "this member's peer URLs have changed, and only a leader can record that; if none is elected, start the voters at their former URLs");
        request.setJoin(JoinRequest.newBuilder()
                .setIncarnation(member.disk().incarnation().id())
                .setFlags(flags.process().toBuilder().clearInitialMembers())
                .setMemberId(member.memberId())
                .setHasLeader(hasLeader));
        Stream.of(discovered, peerUrls(member.state().members().all()), reportedUrls, ownUrls)
                .flatMap(List::stream)
                .distinct()
                .forEach(address -> ask(address, request.build()));
    }

    static List<String> peerUrls(List<Member> members) {
        return members.stream().flatMap(each -> each.getPeerURLsList().stream()).toList();
    }

    private void ask(String address, ClusterInfoRequest request) {
        network.ask(address, request, TIMEOUT, () -> {})
                .thenAcceptAsync(response -> onResponse(address, response), Thread::startVirtualThread);
    }

    private void onResponse(String address, ClusterInfoResponse response) {
        if (!response.getReady()) return;
        if (response.getIncarnation().getId() != member.disk().incarnation().id()) {
            warning.set(
                    address
                            + " belongs to another cluster or cluster incarnation; check --discovery-peer-urls, or start the members of the wrong one with empty data directories");
            member.connections().recordOtherIncarnation(address);
            duplicateBootstrap.evaluate(member, address, response);
            return;
        }
        if (response.getHasLeader()) reportedUrls = peerUrls(response.getMembersList());
        if (response.hasRejection())
            warning.set("cannot change this member's peer URLs: "
                    + response.getRejection().getReason());
        if (response.getRemoved()) onRemoved.run();
    }
}
