package io.actd.actors.bootstrap;

import com.google.common.collect.Comparators;
import com.google.common.collect.Maps;
import io.actd.actors.bootstrap.MembershipMode.LocalMember;
import io.actd.actors.bootstrap.MembershipMode.RunningRules;
import io.actd.actors.bootstrap.StartProtocol.ChangeMembers;
import io.actd.actors.bootstrap.StartProtocol.Introduce;
import io.actd.actors.bootstrap.StartProtocol.LoadedOutdated;
import io.actd.actors.bootstrap.StartProtocol.Query;
import io.actd.actors.bootstrap.StartProtocol.ReportOtherCluster;
import io.actd.actors.bootstrap.StartProtocol.Serve;
import io.actd.actors.bootstrap.StartProtocol.Stop;
import io.actd.actors.bootstrap.StartProtocol.Supersede;
import io.actd.actors.bootstrap.StartProtocol.Warn;
import io.actd.actors.member.MemberRemovedException;
import io.actd.actors.member.MemberReplacedException;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerUrl;
import io.actd.persistence.identity.Incarnation;
import io.actd.persistence.identity.MarkerFile;
import io.actd.persistence.identity.MemberIds;
import io.actd.protocol.api.Member;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state of a process that has a member ID. It looks for the peers that it does not hear from, at all addresses that
 * it knows, and tells the transport where it has found them. That needs no leader, so a majority of the voters can
 * elect one wherever they run.
 *
 * <p>From the responses it also learns that it was removed while it was away (spec OP-58), that it is a copy of a
 * running member, or that its cluster is a duplicate.
 */
final class Running implements StartState {
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(2);
    private static final Duration WARNING_INTERVAL = Duration.ofSeconds(10);

    /** How long a member that has caught up waits for the response of an unknown process that has made contact. */
    private static final Duration MAX_SERVE_DELAY = Duration.ofSeconds(5);

    private final StartContext context;
    private final long memberId;
    private final RunningRules rules;

    /**
     * The response until the member has opened its files. It has an incarnation if the process has started with a WAL.
     */
    private final ClusterInfoResponse openingResponse;

    /** Whether a peer has reached this process at an address that the peer also finds after a restart. */
    private boolean reachable;

    /**
     * Whether the member has been ready once. It then stays so, because a check that can fail on all members at once
     * would be an outage.
     */
    private boolean ready;

    /** Set while the member waits to upgrade its store. */
    private @Nullable UpgradeCheck upgradeCheck;

    private boolean serving;
    private @Nullable Long caughtUpNanos;
    private boolean searching = true;
    private int ticks;
    private long warnedNanos;

    Running(StartContext context, long memberId, ClusterInfoResponse openingResponse) {
        this.context = context;
        this.memberId = memberId;
        this.rules = context.flags.mode().runningRules(context, memberId);
        this.openingResponse = openingResponse;
        this.warnedNanos = context.nanos();
    }

    private @Nullable LocalMember member() {
        return context.now.member();
    }

    /** Returns this member's incarnation, which is {@link Incarnation#UNKNOWN} until it has a WAL. */
    private Incarnation incarnation() {
        var member = member();
        return member != null
                ? member.cluster().incarnation()
                : ClusterDescription.decode(openingResponse.getIncarnation());
    }

    private boolean isPeer(ClusterInfoResponse response) {
        return response.hasIncarnation()
                && response.getIncarnation().getId() == incarnation().id();
    }

    private boolean watchesAddresses() {
        return rules.watchesAddresses() || incarnation().isRecovered();
    }

    // ---- requests

    @Override
    public void onLoadedOutdated(LoadedOutdated loaded) {
        upgradeCheck = new UpgradeCheck(context, memberId, loaded);
        onTick();
    }

    @Override
    public void onTick() {
        if (upgradeCheck != null) upgradeCheck.learnAddresses();
        var member = member();
        var all = context.addresses.all();
        var due = member == null ? all : due(member);
        searching = !due.isEmpty();
        due.forEach(address -> ask(address, true));
        // An address can pass to another process unnoticed, so all of them are asked in turn.
        if (!all.isEmpty() && (rules.watchesAddresses() || member == null || member.leader() == 0)) {
            ask(all.get(Math.floorMod(ticks++, all.size())), false);
        }
        if (member == null) return;
        member.cluster().members().stream()
                .map(Member::getID)
                .filter(id -> !member.connected().contains(id))
                .forEach(this::introduce);
        if (context.hasPassed(warnedNanos, WARNING_INTERVAL)) warn(member);
    }

    /**
     * Returns the addresses to ask now. They are mainly the vacant ones, at which no connected peer has responded. The
     * leader keeps asking those after a recovery, or if the rules say so, because an empty process that starts there
     * might bootstrap a second cluster.
     */
    private List<String> due(LocalMember member) {
        if (rules.awaitsUrlOfPeer(member)) return context.addresses.all();
        boolean needsDialBack = !isReachable(member) || rules.hasUnreachedUrl(member);
        boolean incomplete =
                member.connected().size() + 1 < member.cluster().members().size();
        boolean leaderSearches = member.leader() == memberId && (watchesAddresses() || incomplete);
        if (member.leader() != 0 && !needsDialBack && !leaderSearches) return List.of();
        // A leader asks one of its peers to dial back, and any other member asks the leader.
        var peers = member.connected().stream().sorted().toList();
        long helper = member.leader() != memberId || peers.isEmpty()
                ? member.leader()
                : peers.get(Math.floorMod(ticks, peers.size()));
        var responses = context.addresses.responses();
        return context.addresses.all().stream()
                .filter(address -> {
                    var response = responses.get(address);
                    if (response == null) return true;
                    if (context.isOwn(response)) return false;
                    boolean occupied = isPeer(response) && member.connected().contains(response.getMemberId());
                    return !occupied || (needsDialBack && response.getMemberId() == helper);
                })
                .toList();
    }

    @Override
    public void ask(String address, boolean dialBack) {
        var request = ClusterInfoRequest.newBuilder().setAbout(memberId);
        if (incarnation().id() != 0) request.setIncarnation(ClusterDescription.encode(incarnation()));
        context.ask(address, request, dialBack, 0);
    }

    @Override
    public void onRequest(ClusterInfoRequest request) {
        if (request.getIncarnation().getId() != incarnation().id() || !request.hasIncarnation()) return;
        reachable |= request.getAddressIsConfigured();
        if (request.getDialBackUrlsCount() == 0) return;
        // The sender also needs to know whether it is reachable at a configured address, which it may not advertise.
        var responses = context.addresses.responses();
        for (var address : context.addresses.all()) {
            var response = responses.get(address);
            if (context.isConfigured(address) && (response == null || response.getMemberId() == request.getAbout())) {
                ask(address, false);
            }
        }
    }

    // ---- responses

    @Override
    public void onResponse(Query query, ClusterInfoResponse response) {
        var member = member();
        if (context.isOwn(response) || !response.hasIncarnation()) return;
        var address = query.address();
        if (isPeer(response)) {
            response.getMembersList()
                    .forEach(listed -> context.addresses.learn(listed.getPeerURLsList(), context.nanos()));
            introduce(response.getMemberId());
        }
        if (member == null) return;
        if (isOtherCluster(member, address, response)) context.emit(new ReportOtherCluster(address));
        if (response.getRemoved() && query.request().getAbout() == memberId) onRemoved(member, address, response);
        if (isCopy(response)
                && member.leader() == 0
                && member.cluster().peerUrlsOf(memberId).contains(address)) {
            context.emit(new Stop(Stop.Cause.REJECTED, describeCopy(address)));
        }
    }

    private void introduce(long peer) {
        if (peer == 0 || peer == memberId || member() == null) return;
        var found =
                Maps.filterValues(context.responses(), response -> isPeer(response) && response.getMemberId() == peer);
        if (!found.isEmpty()) context.emit(new Introduce(new PeerAddress(peer, List.copyOf(found.keySet()))));
    }

    private boolean isOtherCluster(LocalMember member, String address, ClusterInfoResponse response) {
        return response.getReady()
                && !isPeer(response)
                && (response.getClusterId() == member.cluster().id()
                        || context.isExpectedBy(response)
                        || (watchesAddresses() && context.isConfigured(address)));
    }

    private boolean isCopy(ClusterInfoResponse response) {
        return isPeer(response) && response.getMemberId() == memberId;
    }

    private static String describeCopy(String address) {
        return "this member runs at " + address
                + " already: this data directory is a copy of its data. To add a member, start it"
                + " with an empty data directory; to move this one, stop it there first";
    }

    private void onRemoved(LocalMember member, String address, ClusterInfoResponse response) {
        if (!rules.believesRemoval(member, address, response)) return;
        var cause = rules.isReplaced(member, response) ? Stop.Cause.REPLACED : Stop.Cause.REMOVED;
        var reason = cause == Stop.Cause.REPLACED ? new MemberReplacedException() : new MemberRemovedException();
        context.emit(new Stop(cause, String.valueOf(reason.getMessage())));
    }

    // ---- decisions

    @Override
    public StartState advance() {
        if (upgradeCheck != null && upgradeCheck.decide(Maps.filterValues(context.responses(), this::isPeer))) {
            upgradeCheck = null;
        }
        var member = member();
        if (member == null) return this;
        checkDuplicateBootstrap(member);
        if (!member.caughtUp()) return this;
        if (caughtUpNanos == null) caughtUpNanos = context.nanos();
        var update = rules.urlChange(member);
        if (update != null) context.emit(new ChangeMembers(update));
        ready |= isReachable(member) && !member.awaitsVote();
        if (serving || awaitsExistingCluster()) return this;
        // A duplicate bootstrap is best detected before the first client writes. Waiting briefly for a peer to dial
        // back lets /readyz pass as soon as the client ports are open.
        serving = (!context.addresses.isAwaitingLearned() || context.hasPassed(caughtUpNanos, MAX_SERVE_DELAY))
                && (isReachable(member) || context.hasPassed(caughtUpNanos, context.flags.electionTimeout()));
        if (serving) context.emit(new Serve());
        return this;
    }

    /**
     * Returns whether this process has just bootstrapped a cluster, and members on other hosts have not had the time to
     * say that it exists already. They try twice per election timeout.
     */
    private boolean awaitsExistingCluster() {
        var timeout = context.flags.electionTimeout();
        return !incarnation().initialDisks().isEmpty()
                && context.now.epochMillis() - incarnation().sinceMillis() < timeout.toMillis()
                && !context.hasPassed(context.startNanos, timeout)
                && !context.flags.peerUrls().stream()
                        .allMatch(url ->
                                PeerUrl.parse(url).filter(PeerUrl::isLocal).isPresent());
    }

    private boolean isReachable(LocalMember member) {
        var recorded = member.cluster().peerUrlsOf(memberId);
        return reachable
                || member.voters().stream().allMatch(voter -> voter == memberId)
                || !Collections.disjoint(context.reachedAt, recorded);
    }

    private void checkDuplicateBootstrap(LocalMember member) {
        var incarnation = incarnation();
        if (context.flags.forceNewCluster()) return;
        var cluster = member.cluster();
        var detector = new DuplicateBootstrapDetector(
                cluster.id(),
                incarnation,
                cluster.disks().getOrDefault(memberId, 0L),
                member.voters(),
                Set.copyOf(cluster.peerUrlsOf(memberId)),
                Duration.ofMillis(context.now.epochMillis() - incarnation.sinceMillis()));
        context.responses().forEach((address, response) -> {
            if (isPeer(response)) return;
            boolean stops =
                    switch (rules.evidence(detector, member, address, response)) {
                        case NONE -> false;
                        case STALE_PEER -> member.caughtUp() && !member.hasWrites();
                        case LIVE_CLUSTER -> true;
                    };
            if (stops) supersede(address, response, cluster.peerUrlsOf(memberId));
        });
    }

    private void supersede(String address, ClusterInfoResponse existing, List<String> ownUrls) {
        var name = context.flags.name();
        var members = new HashMap<>(Map.of(name, ownUrls));
        for (var other : existing.getMembersList()) {
            if (other.getPeerURLsCount() == 0 || !Collections.disjoint(other.getPeerURLsList(), ownUrls)) continue;
            // A member that has never run has no name, and names need not be unique.
            boolean usable = !other.getName().isEmpty() && !members.containsKey(other.getName());
            members.put(usable ? other.getName() : MemberIds.hex(other.getID()), other.getPeerURLsList());
        }
        context.emit(new Warn(
                "this member has bootstrapped a cluster that exists already; it"
                        + " stops serving clients. If a new cluster was"
                        + " intended, stop the old members and start with an empty data directory",
                Map.of("remote-peer-urls", List.of(address))));
        context.emit(new Supersede(new MarkerFile.Members(name, members)));
    }

    private void warn(LocalMember member) {
        warnedNanos = context.nanos();
        var missing = member.cluster().members().stream()
                .filter(each -> member.voters().contains(each.getID()) && each.getID() != memberId)
                .filter(each -> !member.connected().contains(each.getID()))
                .map(each -> (each.getName().isEmpty() ? MemberIds.hex(each.getID()) : each.getName()) + "="
                        + String.join(",", each.getPeerURLsList()))
                .toList();
        if (member.leader() == 0
                && !missing.isEmpty()
                && 2 * missing.size() >= member.voters().size()) {
            context.emit(new Warn(
                    "cannot reach a quorum, so no leader can be elected; start the other members."
                            + " If they are running, check the network, the peer URLs and their certificates",
                    Map.of("waiting-for", missing)));
        }
        var problem = member.caughtUp() && !isReachable(member) ? unreachable(member) : rules.urlProblem(member);
        if (problem != null) context.emit(new Warn(problem, Map.of()));
        context.responses().forEach((address, response) -> {
            if (isCopy(response)) {
                context.emit(new Warn(describeCopy(address), Map.of()));
            } else if (isOtherCluster(member, address, response)) {
                context.emit(new Warn(
                        address
                                + " belongs to another cluster or cluster incarnation;"
                                + " check the addresses in the flags,"
                                + " or start the members of the wrong one with empty data directories",
                        Map.of()));
            }
        });
    }

    private String unreachable(LocalMember member) {
        return "no other member has reached this one at its recorded peer URLs ["
                + String.join(",", member.cluster().peerUrlsOf(memberId)) + "] or at an address in that member's flags"
                + context.dialBackErrors() + "; do not restart another member before you "
                + rules.urlAdvice();
    }

    @Override
    public ClusterInfoResponse response() {
        var own = member() == null ? openingResponse.toBuilder() : ClusterInfoResponse.newBuilder();
        return own.setMemberId(incarnation().id() == 0 ? 0 : memberId).build();
    }

    @Override
    public Duration tickInterval() {
        var busy = Comparators.min(context.flags.electionTimeout().dividedBy(2), IDLE_INTERVAL);
        return searching || !ready || !serving ? busy : IDLE_INTERVAL;
    }

    @Override
    public String notReadyReason() {
        var member = member();
        if (ready) return "";
        if (upgradeCheck != null) return "the member waits for a majority of the voters to be upgraded";
        if (member == null) return "the member is loading its store";
        if (!member.caughtUp()) return "the member has not caught up with its cluster yet";
        return isReachable(member)
                ? "the cluster has fewer voters than wanted, and this member has not been promoted yet"
                : unreachable(member);
    }
}
