package io.actd.actors.bootstrap;

import io.actd.actors.bootstrap.JoinMessage.Bootstrapping;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.bootstrap.JoinMessage.Starting;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.state.cluster.MemberIds;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.protocol.join.JoinRejection;
import io.actd.protocol.join.JoinRequest;
import io.actd.protocol.join.ProcessFlags;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a process with managed membership and without a usable WAL bootstraps a cluster, joins one, waits or fails (ADR 8).
 * Deterministic, without I/O, and thread-safe.
 *
 * <p>The caller repeats three steps: send the requests of {@link #poll} and report the outcome of each, store {@link #found} on the
 * disk, and {@link #decide}.
 */
public final class ManagedStart {
    /** What the process does next. Only {@link Waiting} is ever followed by another decision. */
    public sealed interface Decision {}

    /** It polls again. The reason is for the operator. */
    public record Waiting(String reason) implements Decision {}

    /** It sets old files aside, stores the incarnation, and starts as this member. */
    public record Accepted(
            long memberId, long clusterId, MemberConfig.Start start, List<Member> members, Incarnation incarnation)
            implements Decision {}

    /** It exits, or after {@code DISK_USED} {@linkplain #rejoin rejoins}. */
    public record Rejected(JoinRejection.Kind kind, String reason) implements Decision {}

    /** A request to send. Its address gets no other until its response or failure is reported. */
    public record Query(String address, int round, ClusterInfoRequest request) {}

    private static final int MAX_MEMBER_URLS = 256;

    /** A member that stays connected for this many election timeouts is not a crashed predecessor of this process. */
    private static final int CONNECTED_TIMEOUTS = 5;

    private final ProcessFlags flags;
    private final long disk;
    private final Clock clock;
    private final Duration electionTimeout;
    /** Null on a first start; otherwise the only incarnation that may be joined, or 0 for any. */
    private final @Nullable Long rejoins;
    /** Null if this process can only join. */
    private final @Nullable NamedBootstrap bootstrap;

    private final PeerIncarnations peers = new PeerIncarnations(List.of());
    private final Set<String> memberUrls = new TreeSet<>();
    private final Set<String> inFlight = new TreeSet<>();
    /** The latest response from each address that still responds. */
    private final Map<String, ClusterInfoResponse> responses = new TreeMap<>();

    private @Nullable Long connectedSinceNanos;
    private boolean polled;
    private Incarnation found;
    private @Nullable Decision result;

    private ManagedStart(
            ProcessFlags flags, DiskIdentity disk, @Nullable Long rejoins, Clock clock, Duration electionTimeout) {
        this.flags = flags;
        this.disk = disk.disk();
        this.found = disk.incarnation();
        this.rejoins = rejoins;
        this.clock = clock;
        this.electionTimeout = electionTimeout;
        boolean initial = rejoins == null && flags.getInitialMembersList().contains(flags.getName());
        this.bootstrap = initial ? new NamedBootstrap(flags, disk.disk()) : null;
    }

    /** Begins the start of a process whose disk has no WAL. */
    public static ManagedStart first(ProcessFlags flags, DiskIdentity disk, Clock clock, Duration electionTimeout) {
        return new ManagedStart(flags, disk, null, clock, electionTimeout);
    }

    /**
     * Begins the start of a former member, which never bootstraps, and writes nothing until it is accepted.
     *
     * @param disk a new identity
     * @param incarnationId the only incarnation for which it gives up its files; 0 for any
     */
    public static ManagedStart rejoin(
            ProcessFlags flags, DiskIdentity disk, long incarnationId, Clock clock, Duration electionTimeout) {
        return new ManagedStart(flags, disk, incarnationId, clock, electionTimeout);
    }

    /** Returns the requests to send now: to the discovered addresses, and to the members that any of them has listed. */
    public synchronized List<Query> poll(Collection<String> discovered) {
        if (result != null) return List.of();
        var addresses = new TreeSet<>(discovered);
        addresses.addAll(memberUrls);
        addresses.addAll(inFlight);
        peers.setPeers(addresses);
        responses.keySet().retainAll(addresses);
        polled = true;
        addresses.removeAll(inFlight);
        inFlight.addAll(addresses);
        int round = bootstrap == null ? 0 : bootstrap.round();
        return addresses.stream()
                .map(address -> new Query(address, round, request(responses.get(address))))
                .toList();
    }

    private ClusterInfoRequest request(@Nullable ClusterInfoResponse last) {
        var request = ClusterInfoRequest.newBuilder();
        if (last == null || !last.getHasLeader() || isForeign(last)) return request.build();
        long incarnation = last.getIncarnation().getId();
        if (peers.mayJoin(incarnation, true))
            request.setJoin(JoinRequest.newBuilder()
                    .setIncarnation(incarnation)
                    .setFlags(flags.toBuilder().clearInitialMembers())
                    .setDisk(disk));
        return request.build();
    }

    /** Reports that the address has accepted the connection. From now on, a bootstrap waits for its response. */
    public synchronized void onConnected(Query query) {
        if (result == null && inFlight.contains(query.address())) peers.onConnected(query.address());
    }

    /** Reports a request without a response. If it was {@code connected}, a process runs there, and may be a member. */
    public synchronized void onFailure(Query query, boolean connected, String error) {
        if (result != null || !inFlight.remove(query.address())) return;
        responses.remove(query.address());
        if (connected) peers.onTimeout(query.address(), error);
        else peers.onUnreachable(query.address(), error);
    }

    /** Reports a response. */
    public synchronized void onResponse(Query query, ClusterInfoResponse response) {
        if (result != null || !inFlight.remove(query.address())) return;
        responses.put(query.address(), response);
        peers.onResponse(
                query.address(),
                isForeign(response) ? 0 : response.getIncarnation().getId());
        if (isForeign(response)) return;
        switch (JoinCodec.decode(response)) {
            case JoinMessage.NotReady notReady -> {}
            case Bootstrapping other -> {
                if (bootstrap != null && other.disk() != disk && bootstrapObstacle() == null)
                    bootstrap.onResponse(query.round(), response.getFlags(), other);
            }
            case Starting starting -> onFound(response, starting.incarnation());
            case Described described -> {
                onFound(response, described.cluster().incarnation());
                onDescribed(described.cluster());
            }
        }
        if (result == null && response.hasRejection()) onRejection(response.getRejection());
    }

    private boolean isForeign(ClusterInfoResponse response) {
        boolean otherIncarnation = rejoins != null
                && rejoins != 0
                && response.hasIncarnation()
                && response.getIncarnation().getId() != rejoins;
        return otherIncarnation || hasOtherToken(response);
    }

    private boolean hasOtherToken(ClusterInfoResponse response) {
        return response.hasFlags() && !response.getFlags().getToken().equals(flags.getToken());
    }

    private void onFound(ClusterInfoResponse response, Incarnation incarnation) {
        if (response.hasFlags() && !knowsCluster()) found = incarnation;
    }

    private void onDescribed(ClusterDescription cluster) {
        for (var member : cluster.members()) {
            if (memberUrls.size() < MAX_MEMBER_URLS) memberUrls.addAll(member.getPeerURLsList());
            if (cluster.diskStatus(member, disk) == ClusterDescription.DiskStatus.REGISTERED)
                result = registered(cluster, member);
        }
    }

    private static Decision registered(ClusterDescription cluster, Member self) {
        if (self.getClientURLsCount() > 0)
            return new Rejected(
                    JoinRejection.Kind.DISK_USED,
                    "this disk has lost the log of member " + MemberIds.hex(self.getID()));
        // An initial member writes the initial entries, because it may be needed as the first leader.
        var initial = NamedBootstrap.initialMembers(cluster);
        return initial.contains(self)
                ? new Accepted(self.getID(), cluster.id(), MemberConfig.Start.BOOTSTRAP, initial, cluster.incarnation())
                : new Accepted(
                        self.getID(), cluster.id(), MemberConfig.Start.JOIN, cluster.members(), cluster.incarnation());
    }

    private void onRejection(JoinRejection rejection) {
        if (rejection.getKind() == JoinRejection.Kind.TEMPORARY) {
            connectedSinceNanos = null;
            return;
        }
        if (rejection.getKind() == JoinRejection.Kind.CONNECTED) {
            if (connectedSinceNanos == null) connectedSinceNanos = clock.nanoTime();
            if (clock.nanoTime() - connectedSinceNanos < CONNECTED_TIMEOUTS * electionTimeout.toNanos()) return;
        }
        result = new Rejected(rejection.getKind(), "cannot join the cluster: " + rejection.getReason());
    }

    /** Returns the incarnation that a first start must record on its disk; {@link Incarnation#UNKNOWN} if it has found none. */
    public synchronized Incarnation found() {
        return found;
    }

    /** A bootstrap that was interrupted before any WAL was created may be completed, but only by the same disks. */
    private boolean knowsCluster() {
        return rejoins != null || (found.id() != 0 && (bootstrap == null || !bootstrap.resumes(found)));
    }

    /** Returns the response to other processes, until this one has opened its store. */
    public synchronized ClusterInfoResponse response() {
        var response = bootstrap == null || knowsCluster()
                ? JoinMessage.NotReady.INSTANCE
                : bootstrap.response(bootstrapObstacle() == null);
        return JoinCodec.encode(response).toBuilder()
                .setFlags(flags)
                .setKnowsCluster(knowsCluster())
                .build();
    }

    /** Returns the decision that the responses so far allow. */
    public synchronized Decision decide() {
        if (result == null) result = foreignCluster();
        if (result == null && bootstrap != null && bootstrapObstacle() == null)
            result = bootstrap.result(clock.epochMillis());
        return result == null ? new Waiting(waitReason()) : result;
    }

    /** An address may have passed to another cluster, so that is an error only if no address leads to this one. */
    private @Nullable Rejected foreignCluster() {
        if (!peers.mayJoin(0, false)) return null;
        Rejected rejected = null;
        for (var entry : responses.entrySet()) {
            var response = entry.getValue();
            if (!isForeign(response) && !response.getFlags().equals(flags)) return null;
            if (isForeign(response) && response.getHasLeader())
                rejected = new Rejected(
                        JoinRejection.Kind.PERMANENT,
                        "cannot join the cluster: " + describeForeign(entry.getKey(), response));
        }
        return rejected;
    }

    private String describeForeign(String address, ClusterInfoResponse response) {
        return address
                + (hasOtherToken(response)
                        ? " belongs to another cluster: its --initial-cluster-token differs"
                        : " belongs to another cluster incarnation; to join it, start with an empty data directory");
    }

    /** Returns why this process must not take part in a bootstrap now, or null. */
    private @Nullable String bootstrapObstacle() {
        if (knowsCluster()) return "the cluster exists already, and its leader must accept this member";
        if (bootstrap == null)
            return "\"" + flags.getName() + "\" is not in --initial-members, so it can only join a running cluster";
        var disksByNameOrUrl = new HashMap<String, Long>();
        namesAndUrls(flags).forEach(key -> disksByNameOrUrl.put(key, disk));
        for (var entry : responses.entrySet()) {
            var response = entry.getValue();
            var other = response.getFlags();
            if (isForeign(response)) continue;
            if (!response.hasFlags()) return entry.getKey() + " runs without --voters";
            if (response.getKnowsCluster() || response.hasIncarnation())
                return entry.getKey() + " reports that the cluster exists already";
            if (!response.hasBootstrapping()) continue;
            if (!settings(other).equals(settings(flags)))
                return "conflicting settings: " + entry.getKey() + " has " + settings(other) + ", this member "
                        + settings(flags);
            long otherDisk = response.getBootstrapping().getDisk();
            for (var key : namesAndUrls(other))
                if (disksByNameOrUrl.computeIfAbsent(key, absent -> otherDisk) != otherDisk)
                    return "two processes have the name or peer URL " + key;
        }
        return polled && peers.mayJoin(0, false)
                ? null
                : "bootstrapping needs a response from every address that accepts connections";
    }

    private static List<String> namesAndUrls(ProcessFlags process) {
        return Stream.concat(Stream.of(process.getName()), process.getPeerUrlsList().stream())
                .toList();
    }

    private static String settings(ProcessFlags process) {
        return "--initial-members=" + String.join(",", process.getInitialMembersList()) + " "
                + JoinAcceptor.settings(process.getVoters(), process.getLeaderZone());
    }

    private String waitReason() {
        var incarnations = peers.incarnations();
        if (incarnations.size() > 1)
            return "they belong to different cluster incarnations: " + String.join("; ", incarnations)
                    + ". Stop the members of the wrong one, or start them with empty data directories";
        if (rejoins != null && incarnations.isEmpty())
            return "no member of its cluster responds; if it was the only member, restore a backup";
        var missing = new TreeSet<>(flags.getInitialMembersList());
        missing.remove(flags.getName());
        for (var entry : responses.entrySet()) {
            var response = entry.getValue();
            if (response.hasRejection()) return response.getRejection().getReason();
            if (!response.hasFlags()) return entry.getKey() + " runs without --voters";
            if (response.hasBootstrapping() && !isForeign(response))
                missing.remove(response.getFlags().getName());
        }
        return Objects.requireNonNullElse(
                bootstrapObstacle(),
                missing.isEmpty()
                        ? "the other initial members have not confirmed the bootstrap yet"
                        : "bootstrapping needs all initial members; missing: " + missing);
    }

    /** Returns a text for each address that does not respond, or belongs to another cluster. */
    public synchronized List<String> errors() {
        var errors = new ArrayList<>(peers.errors());
        responses.forEach((address, response) -> {
            if (isForeign(response)) errors.add(describeForeign(address, response));
        });
        return errors;
    }
}
