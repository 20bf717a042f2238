package io.actd.node.server;

import io.actd.actors.bootstrap.ClusterInfoClient;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.member.MemberReplacedException;
import io.actd.actors.membership.MissingVoters;
import io.actd.actors.peer.TcpNetwork;
import io.actd.node.config.MemberIdentity;
import io.actd.node.config.NodeConfig;
import io.actd.node.flag.Url;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * While this member has no leader, asks its peers whether it still belongs to the cluster. A member that was down or
 * partitioned when it was removed or replaced cannot learn that otherwise, because its peers no longer send to it (spec
 * OP-58). The same holds for a clone of a member that was started at different URLs.
 *
 * <p>It also logs the voters that are missing for a quorum.
 */
final class MembershipMonitor {
    /** Called once, on any thread; must not block. */
    interface Listener {
        void onRemoved();

        /** Another disk is registered for this member, or another process runs with a copy of its disk. */
        void onReplaced(RuntimeException reason);
    }

    private static final Logger log = LoggerFactory.getLogger(MembershipMonitor.class);
    private static final Duration PERIOD = Duration.ofSeconds(3);
    private static final Duration TIMEOUT = PERIOD;
    private static final Duration QUORUM_PERIOD = Duration.ofSeconds(10);

    private final TcpNetwork network;
    private final NodeConfig config;
    private final MemberIdentity identity;
    private final Supplier<@Nullable MemberApi> member;
    private final Listener listener;
    private final AtomicBoolean notified = new AtomicBoolean();

    /** @param member supplies null until the member has opened its store */
    MembershipMonitor(
            TcpNetwork network,
            NodeConfig config,
            MemberIdentity identity,
            Supplier<@Nullable MemberApi> member,
            Listener listener) {
        this.network = network;
        this.config = config;
        this.identity = identity;
        this.member = member;
        this.listener = listener;
    }

    /** Polls until the actor system terminates. */
    void start(ActorSystem<?> system) {
        every(system, PERIOD, this::check);
        every(system, QUORUM_PERIOD, () -> checkQuorum(member.get()));
    }

    /**
     * Repeats a check until the actor system terminates. Catches exceptions, which would make Pekko cancel the
     * schedule.
     */
    private static void every(ActorSystem<?> system, Duration period, Runnable check) {
        Runnable guarded = () -> {
            try {
                check.run();
            } catch (RuntimeException e) {
                log.warn("periodic check failed", e);
            }
        };
        system.scheduler().scheduleWithFixedDelay(period, period, guarded, system.executionContext());
    }

    /** While no quorum is reachable, logs which members are missing and what the operator can do about it. */
    private static void checkQuorum(@Nullable MemberApi member) {
        if (member == null || member.status().hasLeader()) return;
        var missing = MissingVoters.of(member);
        if (missing.isEmpty()) return;
        log.atWarn()
                .addKeyValue("waiting-for", missing)
                .log("cannot reach a quorum, so no leader can be elected; check the network, the peer URLs and "
                        + "their certificates. Only if most disks are permanently lost, start one member with "
                        + "--force-new-cluster, or restore a backup");
    }

    private void check() {
        var running = member.get();
        if (running != null && running.status().hasLeader()) return;
        // With managed membership, the DiscoveryMonitor asks.
        if (config.bootstrap().managed().isEmpty()) peerUrls(running).forEach(this::query);
        for (var url : ownUrls(running)) {
            if (identity.self().getPeerURLsList().contains(url)) continue;
            network.hasDuplicateAt(url, TIMEOUT).thenAccept(duplicate -> {
                if (duplicate) onDuplicate(url);
            });
        }
    }

    /** Queries one peer. Ignores a response from another cluster, or from a member without a cluster. */
    private void query(String url) {
        new ClusterInfoClient(network)
                .ask(url, identity.self().getID(), TIMEOUT)
                .thenAccept(response -> {
                    if (response instanceof Described described
                            && described.cluster().id() == identity.clusterId()) onResponse(described);
                });
    }

    private void onResponse(Described described) {
        if (!described.removed() || !notified.compareAndSet(false, true)) return;
        if (described.isReplaced(ownUrls(member.get())) && config.bootstrap().replaceLostDisks()) {
            listener.onReplaced(new MemberReplacedException());
            return;
        }
        log.atError()
                .addKeyValue("error", new MemberRemovedException().getMessage())
                .log("server error");
        log.atWarn().addKeyValue("data-dir", config.dataDir()).log("data-dir used by this member must be removed");
        listener.onRemoved();
    }

    private void onDuplicate(String url) {
        if (!notified.compareAndSet(false, true)) return;
        listener.onReplaced(new IllegalStateException("this member runs at " + url + " already: " + config.dataDir()
                + " is a copy of its data. To add a member, start it with an empty data directory; to move this one, stop it "
                + "there first and run \"etcdctl member update\" with its new peer URLs"));
    }

    /** The peer URLs of the other members, from the flags and from the applied membership. */
    private Stream<String> peerUrls(@Nullable MemberApi running) {
        var initialPeers = config.bootstrap().initialCluster().entrySet().stream()
                .filter(named -> !named.getKey().equals(config.name()))
                .flatMap(named -> named.getValue().stream().map(Url::text));
        if (running == null) return initialPeers;
        var applied = running.state().members().all().stream()
                .filter(other -> other.getID() != running.memberId())
                .flatMap(other -> other.getPeerURLsList().stream());
        return Stream.concat(initialPeers, applied).distinct();
    }

    /** This member's peer URLs from the applied membership, or from the flags until it is listed there. */
    private List<String> ownUrls(@Nullable MemberApi running) {
        var own = running == null ? null : running.state().members().find(running.memberId());
        return (own == null ? identity.self() : own).getPeerURLsList();
    }
}
