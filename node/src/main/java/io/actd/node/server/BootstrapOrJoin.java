package io.actd.node.server;

import io.actd.actors.bootstrap.BootstrapProtocol;
import io.actd.actors.bootstrap.ClusterDescription;
import io.actd.actors.bootstrap.ClusterInfoClient;
import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.actors.bootstrap.JoinMessage.DescribeResponse;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.NotReady;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.actors.bootstrap.PeerIncarnations;
import io.actd.actors.member.MemberRemovedException;
import io.actd.node.config.InitialCluster;
import io.actd.node.config.MemberIdentity;
import io.actd.node.flag.ConfigException;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.state.cluster.MemberIds;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.Member;
import io.actd.raft.LogRollbackException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the identity of a member that has no WAL (ADR 8): it either bootstraps a cluster together with all other
 * initial members, or joins the cluster that they already run. {@code --initial-cluster-state} does not choose between
 * the two; {@code existing} only allows joining a cluster with a different ID. Polls the peers until there is a result,
 * and logs what it is waiting for.
 */
final class BootstrapOrJoin {
    /** The identity of this member, and the cluster incarnation that its WAL will belong to. */
    record Result(MemberIdentity identity, Incarnation incarnation) {}

    private record PeerResponse(String from, int round, DescribeResponse response) {}

    private record MemberKey(long incarnation, long memberId) {}

    private static final Logger log = LoggerFactory.getLogger(BootstrapOrJoin.class);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
    /** The poll interval once all members have responded and only need to learn that from each other. */
    private static final Duration FAST_POLL_INTERVAL = Duration.ofMillis(10);

    private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);
    private static final String WAITING = "waiting for other members: ";

    private final InitialCluster cluster;
    private final ClusterInfoClient directoryClient;
    private final long disk;
    /** False if this member has belonged to a cluster, and so must not bootstrap another. */
    private final boolean mayBootstrap;

    private final MemberIdentity bootstrapIdentity;
    private final BootstrapProtocol protocol;
    private final BlockingQueue<PeerResponse> responses = new LinkedBlockingQueue<>();
    /** The peers with a request in flight, each identified by its first URL. */
    private final Set<String> inFlight = ConcurrentHashMap.newKeySet();
    /** For each peer that responded to the last request, the URL at which it did. */
    private final Map<String, String> respondedAt = new ConcurrentHashMap<>();

    private final PeerIncarnations peers;
    /** The members with this member's URLs that, according to some peer, have run with another disk. */
    private final Set<MemberKey> ranBefore = new HashSet<>();

    private long loggedNanos = System.nanoTime();
    private volatile String waitReason = "";
    /**
     * The ID of the member that this disk asks to be registered for, because it has no disk yet or lost it; 0 while
     * unknown.
     */
    private volatile long claimedMemberId;

    /**
     * @param disk the ID of this member's disk, which has no WAL
     * @param mayBootstrap false if the member has lost its WAL, so its cluster is known to exist
     */
    BootstrapOrJoin(InitialCluster cluster, ClusterInfoClient directoryClient, long disk, boolean mayBootstrap) {
        this.mayBootstrap = mayBootstrap;
        this.cluster = cluster;
        this.directoryClient = directoryClient;
        this.disk = disk;
        this.bootstrapIdentity = cluster.bootstrapIdentity();
        this.peers = new PeerIncarnations(
                cluster.peerUrls().stream().map(List::getFirst).toList());
        var members = bootstrapIdentity.members().stream().map(Member::getID).collect(Collectors.toSet());
        this.protocol = new BootstrapProtocol(bootstrapIdentity.clusterId(), self(), disk, members);
    }

    private long self() {
        return bootstrapIdentity.self().getID();
    }

    /** Returns the response to peers that query this member before it has a WAL. Thread-safe. */
    DescribeResponse response() {
        if (!mayBootstrap) return NotReady.INSTANCE;
        // The requesting peer is evidently up, so query the silent peers now instead of at the next poll.
        cluster.peerUrls().stream()
                .filter(urls -> !respondedAt.containsKey(urls.getFirst()))
                .forEach(this::queryAsync);
        return protocol.response();
    }

    /**
     * Blocks until the identity of this member is determined.
     *
     * @throws StartupException if it cannot be a member of the cluster
     */
    Result resolve() throws StartupException {
        queryPeers();
        while (!protocol.isBootstrapped()) {
            var next = next();
            var result = next == null ? null : onResponse(next);
            if (result != null) return result;
            if (next == null) queryPeers();
            logWaiting();
        }
        return new Result(bootstrapIdentity, protocol.incarnation(System.currentTimeMillis()));
    }

    private @Nullable PeerResponse next() throws StartupException {
        var pause = protocol.missing().isEmpty() ? FAST_POLL_INTERVAL : POLL_INTERVAL;
        try {
            return responses.poll(pause.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            throw new StartupException("interrupted", e);
        }
    }

    private @Nullable Result onResponse(PeerResponse next) throws StartupException {
        var from = next.from();
        switch (next.response()) {
            case NotReady notReady -> peers.onResponse(from, 0);
            // Whether its cluster has this member's URLs is not known yet, so it counts regardless of its cluster ID.
            case Starting starting ->
                peers.onResponse(from, starting.incarnation().id());
            case Bootstrapping other -> {
                peers.onResponse(from, 0);
                if (other.clusterId() != bootstrapIdentity.clusterId()) onClusterIdMismatch(from, other.clusterId());
                if (mayBootstrap) protocol.onResponse(next.round(), other);
                if (next.round() != protocol.round()) queryPeers();
            }
            case Described described -> {
                protocol.onPeerBootstrapped(described.cluster().incarnation().initialDisks());
                if (!protocol.isBootstrapped()) return onDescribed(from, described);
            }
        }
        return null;
    }

    // ---- joining an existing cluster

    /** Returns whether the flags can refer to this cluster, and logs a mismatch. */
    private boolean isOwnCluster(String from, long clusterId, Incarnation incarnation) {
        boolean own = cluster.isExisting()
                || clusterId == bootstrapIdentity.clusterId()
                || incarnation.initialDisks().containsKey(self());
        if (!own) onClusterIdMismatch(from, clusterId);
        return own;
    }

    private @Nullable Result onDescribed(String from, Described described) throws StartupException {
        var running = described.cluster();
        if (!isOwnCluster(from, running.id(), running.incarnation())) {
            // A restore with different flags changes the cluster ID. A cluster that has this member's URLs may hold the
            // real data.
            peers.onResponse(from, cluster.self(running) == null ? 0 : running.incarnationId());
            return null;
        }
        peers.onResponse(from, running.incarnationId());
        var own = cluster.self(running);
        if (own != null && running.diskStatus(own, disk) == ClusterDescription.DiskStatus.MISMATCH) {
            ranBefore.add(new MemberKey(running.incarnationId(), own.getID()));
        }
        if (peers.mayJoin(running.incarnationId(), described.hasLeader())) return join(from, described, own);
        var incarnations = peers.incarnations();
        if (incarnations.size() > 1) {
            claimedMemberId = 0;
            setWaitReason(
                    "the other members belong to different cluster incarnations, so this member joins none of them: "
                            + String.join("; ", incarnations)
                            + ". Start the members of the wrong incarnation with empty data directories, or stop them and restart this member");
        }
        return null;
    }

    /**
     * @param own the member that has this member's peer URLs, if any
     */
    private @Nullable Result join(String from, Described described, @Nullable Member own) throws StartupException {
        var running = described.cluster();
        if (own == null) {
            if (described.removed())
                throw new StartupException(String.valueOf(new MemberRemovedException().getMessage()));
            if (cluster.isExisting()) return joinAsAdded(running);
            setWaitReason("the cluster at " + from + " has no member with the peer URLs of this one; add it with "
                    + "\"etcdctl member add\"");
            return null;
        }
        return switch (running.diskStatus(own, disk)) {
            case REGISTERED ->
                joinResult(
                        protocol.isUnfinishedBootstrap(own, running.incarnation())
                                ? bootstrapIdentity
                                : cluster.joinIdentity(running, own),
                        running);
            // A second restore of the same backup has the same incarnation ID, but no record that this member ran.
            case FIRST ->
                ranBefore.contains(new MemberKey(running.incarnationId(), own.getID())) ? null : joinAsAdded(running);
            case AWAITING_REGISTRATION -> {
                checkAdded(running);
                claimedMemberId = own.getID();
                queryPeers();
                yield null;
            }
            case MISMATCH -> {
                if (described.replacementRemoved())
                    throw StartupException.because(
                            new LogRollbackException(
                                    "this disk belonged to a member that was removed, and was then rolled back to an earlier state"));
                replaceLost(running, own);
                yield null;
            }
        };
    }

    /** Makes every further request ask the peers to replace the lost disk with this one. */
    private void replaceLost(ClusterDescription running, Member own) throws StartupException {
        var id = MemberIds.hex(own.getID());
        var lost = "member " + id + " has already been bootstrapped, and its data is not here: its disk was lost";
        if (!cluster.replacesLostDisks()) throw new StartupException(lost + "; " + remedy(running, own));
        claimedMemberId = own.getID();
        setWaitReason(lost + "; waiting for a quorum of the other members to replace it with this disk");
    }

    private static String remedy(ClusterDescription running, Member own) {
        var endpoints = running.members().stream()
                .filter(member -> member.getID() != own.getID() && member.getClientURLsCount() > 0)
                .map(member -> member.getClientURLs(0))
                .collect(Collectors.joining(","));
        var etcdctl = "\"etcdctl --endpoints=" + endpoints + " member ";
        return "to replace it, run " + etcdctl + "remove " + MemberIds.hex(own.getID()) + "\" and " + etcdctl + "add "
                + own.getName() + " --peer-urls=" + String.join(",", own.getPeerURLsList()) + "\", and start it again";
    }

    /** Joins as a member that was added before it was started (spec OP-35). */
    private Result joinAsAdded(ClusterDescription running) throws StartupException {
        return joinResult(checkAdded(running), running);
    }

    private MemberIdentity checkAdded(ClusterDescription running) throws StartupException {
        try {
            var identity = cluster.joinIdentity(running);
            if (isNewer(running.version())) throw new StartupException("incompatible with current running cluster");
            return identity;
        } catch (ConfigException e) {
            throw new StartupException(String.valueOf(e.getMessage()), e);
        }
    }

    private static Result joinResult(MemberIdentity identity, ClusterDescription running) {
        log.atInfo()
                .addKeyValue("cluster-id", MemberIds.hex(running.id()))
                .addKeyValue(
                        "members",
                        running.members().stream()
                                .map(Member::getID)
                                .map(MemberIds::hex)
                                .toList())
                .log("found the cluster to join");
        var incarnation = running.incarnation();
        return new Result(identity, incarnation.id() == 0 ? Incarnation.legacy(running.id()) : incarnation);
    }

    /** Returns whether the cluster has a newer version, whose entries this member might not understand (spec OP-35). */
    private static boolean isNewer(String clusterVersion) {
        return !clusterVersion.isEmpty() && ServerVersion.parse(clusterVersion).compareTo(ServerVersion.CURRENT) > 0;
    }

    // ---- waiting

    private void onClusterIdMismatch(String from, long id) {
        setWaitReason("cluster ID mismatch: " + from + " is in cluster " + MemberIds.hex(id) + ", this member in "
                + MemberIds.hex(bootstrapIdentity.clusterId()));
    }

    private void setWaitReason(String reason) {
        if (reason.equals(waitReason)) return;
        waitReason = reason;
        log.warn(reason);
    }

    private void logWaiting() {
        long now = System.nanoTime();
        if (now - loggedNanos < LOG_INTERVAL.toNanos()) return;
        loggedNanos = now;
        var errors = peers.errors();
        if (!errors.isEmpty()) {
            log.atWarn().addKeyValue("errors", errors).log("cannot fetch cluster info from peer urls; retrying");
        }
        log.atWarn()
                .addKeyValue("waiting-for", missing())
                .addKeyValue("reason", waitReason)
                .log(WAITING + requirement());
    }

    private String requirement() {
        if (!mayBootstrap) return "a quorum must register this member's new disk";
        return peers.incarnations().isEmpty()
                ? "bootstrapping needs all initial members"
                : "a cluster without a leader is joined only when all members that accept connections have responded";
    }

    /** Returns the name and peer URLs of each member that has not responded, sorted by name. */
    private List<String> missing() {
        var missing = protocol.missing();
        return bootstrapIdentity.members().stream()
                .filter(member -> missing.contains(member.getID()))
                .map(member -> member.getName() + "=" + String.join(",", member.getPeerURLsList()))
                .sorted()
                .toList();
    }

    /** Describes for the operator which members are awaited, and why. Thread-safe. */
    String waitReason() {
        return waitReason.isEmpty() ? WAITING + requirement() + ": " + String.join(" ", missing()) : waitReason;
    }

    // ---- requests

    private void queryPeers() {
        cluster.peerUrls().forEach(this::queryAsync);
    }

    /** Queries each peer on its own thread, so that a slow peer does not delay the others. */
    private void queryAsync(List<String> urls) {
        var peer = urls.getFirst();
        if (!inFlight.add(peer)) return;
        int round = protocol.round();
        Thread.startVirtualThread(() -> {
            var response = query(peer, urls);
            inFlight.remove(peer);
            if (response != null) responses.add(new PeerResponse(peer, round, response));
        });
    }

    /** Tries the peer's URLs in turn, starting with the last one that worked. Returns null if none responds. */
    private @Nullable DescribeResponse query(String peer, List<String> urls) {
        var connected = new AtomicBoolean();
        Runnable onConnected = () -> {
            connected.set(true);
            peers.onConnected(peer);
        };
        var errors = new ArrayList<String>();
        int first = urls.indexOf(respondedAt.getOrDefault(peer, peer));
        for (int i = 0; i < urls.size(); i++) {
            var url = urls.get((first + i) % urls.size());
            long wanted = claimedMemberId;
            try {
                var response = directoryClient
                        .ask(url, wanted == 0 ? self() : wanted, wanted == 0 ? 0 : disk, REQUEST_TIMEOUT, onConnected)
                        .toCompletableFuture()
                        .join();
                respondedAt.put(peer, url);
                return response;
            } catch (CompletionException e) {
                errors.add(
                        e.getCause() instanceof TimeoutException
                                ? "no response within " + REQUEST_TIMEOUT.toSeconds() + " s"
                                : String.valueOf(e.getCause()));
            }
        }
        respondedAt.remove(peer);
        var error = String.join("; ", errors);
        if (connected.get())
            peers.onTimeout(
                    peer,
                    "connected, but " + error
                            + "; the peer is busy or paused, or does not accept this member's TLS settings");
        else peers.onUnreachable(peer, error);
        return null;
    }
}
