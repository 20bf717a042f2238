package io.actd.simulation.fault;

import com.google.protobuf.Message;
import io.actd.protocol.api.Member;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.join.ClusterInfoResponse;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The operator that adds and removes members, one at a time. It removes a member permanently and wipes its host, or
 * adds a wiped host as a new member, first as a learner or directly as a voter. It retries each request on random
 * members until the change is applied.
 */
public final class MemberChanges {
    private static final long RETRY_NANOS = 700_000_000L;
    private static final long MAX_DECOMMISSION_DELAY_NANOS = 4_000_000_000L;

    private final List<Host> hosts;
    private final SplittableRandom random;
    private final StabilityTracker stability;
    private final VirtualProcess process;
    private final Set<Long> addedIds = new HashSet<>();
    private boolean busy;

    /** Creates an idle operator; {@code stability} treats each change as a fault. */
    public MemberChanges(List<Host> hosts, RunQueue queue, SplittableRandom random, StabilityTracker stability) {
        this.hosts = hosts;
        this.random = random;
        this.stability = stability;
        this.process = new VirtualProcess("op", queue, 1);
    }

    /** Returns whether no change is in progress. */
    public boolean isIdle() {
        return !busy;
    }

    /** Removes the host's member, if there are other voters. */
    void leave(Host host, Runnable done) {
        if (tryBegin(host.isInService() && voters() > 1)) remove(host, () -> finish(done));
    }

    /** Adds a host that is out of service, if there is one. */
    void join(boolean asLearner, Runnable done) {
        var spare = hosts.stream().filter(host -> !host.isInService()).findFirst();
        if (tryBegin(spare.isPresent() && voters() > 0)) add(spare.orElseThrow(), asLearner, () -> finish(done));
    }

    /** Removes the host's member, and adds the host again with an empty disk. */
    void replace(Host host, boolean asLearner, Runnable done) {
        if (tryBegin(host.isInService() && voters() > 1)) remove(host, () -> add(host, asLearner, () -> finish(done)));
    }

    /** Replaces a member that no longer starts, even while there is no leader. */
    void replaceCorrupt(Host host, boolean asLearner, Runnable done) {
        if (busy) throw new IllegalStateException("another change is in progress");
        busy = true;
        stability.onFaultStarted();
        remove(host, () -> add(host, asLearner, () -> finish(done)));
    }

    private boolean tryBegin(boolean possible) {
        boolean degraded = hosts.stream()
                .anyMatch(host -> host.disk().isCorrupt() || host.disk().hasDamagedStore() || host.hasLostState());
        if (busy || degraded || !possible) return false;
        busy = true;
        stability.onFaultStarted();
        return true;
    }

    private void finish(Runnable done) {
        busy = false;
        stability.onFaultEnded();
        done.run();
    }

    /** The number of voters according to the leader, 0 if there is none. */
    private int voters() {
        for (var host : hosts) {
            var api = host.api();
            if (api != null && api.status().isLeader()) {
                return api.state().membership().voters().size();
            }
        }
        return 0;
    }

    // ---- removing

    private void remove(Host host, Runnable then) {
        long id = host.memberId();
        host.allowExit();
        retryUntil(
                id,
                ClusterInfoResponse::getRemoved,
                MemberRemoveRequest.newBuilder().setID(id).build(),
                description -> decommissionLater(host, then));
    }

    /** A removed member exits when it learns of its removal, unless it is killed here first. */
    private void decommissionLater(Host host, Runnable then) {
        process.after(random.nextLong(MAX_DECOMMISSION_DELAY_NANOS), "retire", () -> {
            host.decommission();
            host.stop(ExitCause.KILLED);
            then.run();
        });
    }

    // ---- adding

    /** A response may be lost, so the operator looks the new ID up in the member list. */
    private void add(Host host, boolean asLearner, Runnable then) {
        var urls = host.config().self().getPeerURLsList();
        var request = MemberAddRequest.newBuilder().addAllPeerURLs(urls).setIsLearner(asLearner);
        retryUntil(0, now -> findAdded(now, host).isPresent(), request.build(), description -> {
            long id = findAdded(description, host).orElseThrow();
            addedIds.add(id);
            host.recommission(id, description.getMembersList());
            host.start();
            promote(host, id, then);
        });
    }

    /** If the cluster replaces the learner because its disk was lost, the new learner is promoted instead. */
    private void promote(Host host, long id, Runnable then) {
        var request = MemberPromoteRequest.newBuilder().setID(id).build();
        retryUntil(id, now -> isVoter(now, id) || currentId(host, id) != id, request, now -> {
            if (isVoter(now, id)) then.run();
            else promote(host, currentId(host, id), then);
        });
    }

    /** Returns the id of the member on this host if the cluster knows it; otherwise {@code fallback}. */
    private static long currentId(Host host, long fallback) {
        var api = host.api();
        return api != null && api.state().membership().contains(api.memberId()) ? api.memberId() : fallback;
    }

    /** Finds the host's member that has never started. A lagging member may still list earlier ones. */
    private Optional<Long> findAdded(ClusterInfoResponse description, Host host) {
        var urls = host.config().self().getPeerURLsList();
        return description.getMembersList().stream()
                .filter(member -> member.getName().isEmpty() && urls.equals(member.getPeerURLsList()))
                .map(Member::getID)
                .filter(id -> id != host.memberId() && !addedIds.contains(id))
                .findFirst();
    }

    private static boolean isVoter(ClusterInfoResponse description, long id) {
        var members = description.getMembersList();
        boolean isAwaited = description.getDisksOrDefault(id, id) == 0;
        return !isAwaited && members.stream().anyMatch(member -> member.getID() == id && !member.getIsLearner());
    }

    /**
     * Retries the change until some member has applied it. Checks this through the peer ports, because a member may not
     * be serving clients: if a single member has added a second voter and loses power, it serves only after that voter
     * has started.
     *
     * @param memberId the member that is changed; 0 for a new one
     */
    private void retryUntil(
            long memberId, Predicate<ClusterInfoResponse> applied, Message change, Consumer<ClusterInfoResponse> then) {
        for (var host : hosts) {
            var description = host.describe(memberId);
            if (description.getReady() && applied.test(description)) {
                then.accept(description);
                return;
            }
        }
        var target = hosts.get(random.nextInt(hosts.size()));
        var api = target.api();
        var server = target.server();
        // A paused member could serve a MemberAdd after the added member has left again.
        if (api != null && server != null && !server.process().isPaused()) {
            server.process().submit("api", () -> server.call(change));
        }
        process.after(random.nextLong(RETRY_NANOS), "again", () -> retryUntil(memberId, applied, change, then));
    }
}
