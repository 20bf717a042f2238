package io.actd.actors.bootstrap;

import com.google.common.collect.Maps;
import io.actd.actors.bootstrap.ClusterDescription.DiskStatus;
import io.actd.actors.bootstrap.MembershipMode.JoinRules;
import io.actd.actors.bootstrap.MembershipMode.Joiner;
import io.actd.actors.bootstrap.StartProtocol.Query;
import io.actd.actors.bootstrap.StartProtocol.StartMember;
import io.actd.actors.bootstrap.StartProtocol.Warn;
import io.actd.actors.member.MemberConfig;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterIncarnation;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The state of a process without a usable WAL. It asks all addresses, until it has either bootstrapped a cluster
 * together with all other initial members, or an existing cluster has registered its disk. The {@link JoinRules} of its
 * mode say how to ask for that.
 */
final class Joining implements StartState, Joiner {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** The poll interval once nothing has changed for {@link #LOG_INTERVAL}. */
    private static final Duration SLOW_POLL_INTERVAL = Duration.ofMillis(500);

    private static final Duration MIN_LOG_INTERVAL = Duration.ofSeconds(2);
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);

    private final StartContext context;
    private final DiskIdentity disk;
    private final @Nullable Long formerIncarnationId;
    private final PeerIncarnations peers;
    private final Bootstrap bootstrap;
    private final JoinRules rules;

    /** The incarnation that the disk records. */
    private Incarnation recorded;

    private @Nullable StartMember accepted;
    private String waitReason = STARTING;
    private long changedNanos;
    private long loggedNanos;

    Joining(StartContext context, DiskIdentity disk, @Nullable Long formerIncarnationId) {
        this.context = context;
        this.disk = disk;
        this.recorded = disk.incarnation();
        this.formerIncarnationId = formerIncarnationId;
        this.peers = new PeerIncarnations(context.addresses::all);
        this.bootstrap = new Bootstrap(context.flags, disk.disk());
        this.rules = context.flags.mode().joinRules(context, this);
        this.changedNanos = context.startNanos;
        this.loggedNanos = context.startNanos;
    }

    @Override
    public long diskId() {
        return disk.disk();
    }

    @Override
    public @Nullable Long formerIncarnationId() {
        return formerIncarnationId;
    }

    @Override
    public long recordedIncarnationId() {
        return recorded.id();
    }

    @Override
    public void recordIncarnation(ClusterIncarnation incarnation) {
        recorded = ClusterDescription.decode(incarnation);
        context.emit(new StartProtocol.RecordIncarnation(recorded));
    }

    @Override
    public boolean resumesBootstrap() {
        return bootstrap.resumes(recorded);
    }

    @Override
    public boolean mayJoin(long incarnationId, boolean hasLeader) {
        return peers.mayJoin(incarnationId, hasLeader);
    }

    @Override
    public List<String> peerIncarnations() {
        return peers.incarnations();
    }

    @Override
    public void onTick() {
        context.addresses.all().forEach(address -> ask(address, true));
    }

    @Override
    public void ask(String address, boolean dialBack) {
        context.ask(address, rules.request(address), dialBack, bootstrap.round());
    }

    @Override
    public void onRequest(ClusterInfoRequest request) {
        rules.onRequest(request);
    }

    @Override
    public void onConnected(Query query) {
        if (context.isConfigured(query.address())) peers.onConnected(query.address());
    }

    /**
     * Records that an address has timed out or is unreachable. Any server may run at a URL that another process
     * advertises by mistake, so only a configured address is waited for.
     */
    @Override
    public void onFailure(Query query, boolean connected) {
        if (connected && context.isConfigured(query.address())) peers.onTimeout(query.address());
        else peers.onUnreachable(query.address());
    }

    @Override
    public void onResponse(Query query, ClusterInfoResponse response) {
        var address = query.address();
        peers.onResponse(address, rules.incarnationId(address, response));
        if (context.isOwn(response) || rules.whyForeign(address, response) != null) return;
        if (UpgradeCheck.isOutdated(response)) {
            if (context.responses().values().stream().noneMatch(UpgradeCheck::isUpgradedAndOpen)) {
                context.emit(UpgradeCheck.rejectJoin(address));
            }
            return;
        }
        if (response.hasBootstrapping() && bootstrapObstacle() == null) {
            bootstrap.onResponse(query.bootstrapRound(), response);
            if (query.bootstrapRound() != bootstrap.round()) onTick();
        }
        if (response.getReady()) onDescribed(ClusterDescription.of(response));
        if (accepted != null) return;
        rules.onResponse(response);
        accepted = rules.memberToStart(response);
    }

    private void onDescribed(ClusterDescription cluster) {
        for (var member : cluster.members()) {
            context.addresses.learn(member.getPeerURLsList(), context.nanos());
            if (cluster.diskStatus(member, disk.disk()) == DiskStatus.REGISTERED) onRegistered(cluster, member);
        }
    }

    private void onRegistered(ClusterDescription cluster, Member self) {
        // A member that has published its client URLs has had a WAL, so its disk was rolled back.
        if (self.getClientURLsCount() > 0) {
            var reason = "this disk has lost the log of member " + MemberIds.hex(self.getID());
            context.stopAsDiskUsed(reason);
            return;
        }
        // An initial member writes the initial entries, because it may be needed as the first leader.
        var initial = bootstrap.initialMembers(cluster);
        accepted = initial.stream().anyMatch(member -> member.getID() == self.getID())
                ? new StartMember(
                        self.getID(), cluster.id(), MemberConfig.Start.BOOTSTRAP, initial, cluster.incarnation())
                : cluster.joinAs(self);
    }

    @Override
    public StartState advance() {
        if (accepted == null && bootstrapObstacle() == null) accepted = bootstrap.result(context.now.epochMillis());
        if (accepted != null) {
            context.emit(accepted);
            // The other initial members may still need this confirmation.
            return new Running(context, accepted.memberId(), response());
        }
        rules.checkRejected();
        logWaiting();
        return this;
    }

    @Override
    public ClusterInfoResponse response() {
        var response = ClusterInfoResponse.newBuilder().setKnowsCluster(rules.knowsCluster());
        if (bootstrap.isInitialMember() && !rules.knowsCluster()) {
            response.setBootstrapping(bootstrap.response(bootstrapObstacle() == null));
        }
        return response.build();
    }

    /** Returns why this process must not take part in a bootstrap now, or null. */
    private @Nullable String bootstrapObstacle() {
        var conflict = bootstrapConflict();
        return conflict != null ? conflict : rules.bootstrapDelay();
    }

    /** Returns the obstacle that remains however long this process waits, or null. */
    private @Nullable String bootstrapConflict() {
        if (rules.knowsCluster()) return "the cluster exists already, and a quorum must accept this member";
        if (!bootstrap.isInitialMember()) {
            return "\"" + context.flags.name()
                    + "\" is not in --initial-members, so it can only join a running cluster";
        }
        var responses = ownClusterResponses();
        for (var entry : responses.entrySet()) {
            if (entry.getValue().getKnowsCluster() || entry.getValue().hasIncarnation()) {
                return entry.getKey()
                        + " reports that the cluster exists already, and a quorum must accept this member";
            }
        }
        return rules.bootstrapConflict(responses);
    }

    private Map<String, ClusterInfoResponse> ownClusterResponses() {
        return Maps.filterEntries(
                context.responses(), entry -> rules.whyForeign(entry.getKey(), entry.getValue()) == null);
    }

    private String reason() {
        var incarnations = peers.incarnations();
        if (incarnations.size() > 1) {
            return "the other members belong to different cluster incarnations, so this member joins none of them: "
                    + String.join("; ", incarnations)
                    + ". Start the members of the wrong incarnation with empty data"
                    + " directories, or stop them and restart this member";
        }
        if (formerIncarnationId != null && incarnations.isEmpty()) {
            return "no member of its cluster responds. If no other member has the data, restore a backup,"
                    + " or follow the advice in the first warning of this start";
        }
        var reason = rules.waitReason();
        if (reason == null) reason = bootstrapConflict();
        if (reason != null) return reason;
        var missing = bootstrap.missing(ownClusterResponses().values());
        if (!missing.isEmpty()) return "bootstrapping needs all initial members: " + String.join(" ", missing);
        return Objects.requireNonNullElse(
                rules.bootstrapDelay(), "the other initial members have not confirmed the bootstrap yet");
    }

    private void logWaiting() {
        var reason = "waiting for other members: " + reason();
        if (!reason.equals(waitReason)) changedNanos = context.nanos();
        waitReason = reason;
        if (!context.hasPassed(loggedNanos, changedNanos - loggedNanos > 0 ? MIN_LOG_INTERVAL : LOG_INTERVAL)) return;
        loggedNanos = context.nanos();
        var errors = new ArrayList<>(context.addresses.errors(address -> true));
        context.responses().forEach((address, response) -> {
            var foreign = rules.whyForeign(address, response);
            if (foreign != null) errors.add(foreign);
        });
        if (!errors.isEmpty()) {
            context.emit(new Warn("cannot fetch cluster info from peer urls; retrying", Map.of("errors", errors)));
        }
        context.emit(new Warn(reason, Map.of()));
    }

    @Override
    public Duration tickInterval() {
        return context.hasPassed(changedNanos, LOG_INTERVAL) ? SLOW_POLL_INTERVAL : POLL_INTERVAL;
    }

    @Override
    public String notReadyReason() {
        return waitReason;
    }
}
