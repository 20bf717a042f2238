package io.actd.simulation.fault;

import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.api.Member;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.List;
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
    private static final long DECOMMISSION_DELAY_NANOS = 2_000_000_000L;
    private static final long FIRST_NEW_ID = 0x1001;

    private final List<Host> hosts;
    private final SplittableRandom random;
    private final StabilityTracker stability;
    private final VirtualProcess process;
    private long nextId = FIRST_NEW_ID;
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
        boolean degraded = hosts.stream().anyMatch(host -> host.disk().isCorrupt() || host.hasLostState());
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
            if (api != null && api.status().isLeader())
                return api.state().membership().voters().size();
        }
        return 0;
    }

    // ---- removing

    private void remove(Host host, Runnable then) {
        long id = host.memberId();
        host.allowExit();
        retryUntil(id, Described::removed, new MemberChange.Remove(id), description -> decommissionLater(host, then));
    }

    /**
     * A removed member exits when it learns of its removal; otherwise it is killed here. This must not happen too
     * early: with two voters, the remaining one must first learn from the removed member that the removal is committed.
     */
    private void decommissionLater(Host host, Runnable then) {
        process.after(DECOMMISSION_DELAY_NANOS + random.nextLong(DECOMMISSION_DELAY_NANOS), "retire", () -> {
            host.decommission();
            host.stop(ExitCause.KILLED);
            then.run();
        });
    }

    // ---- adding

    private void add(Host host, boolean asLearner, Runnable then) {
        long id = nextId++;
        var added = Member.newBuilder()
                .setID(id)
                .addAllPeerURLs(host.config().self().getPeerURLsList())
                .setIsLearner(asLearner)
                .build();
        retryUntil(id, description -> isMember(description, id), new MemberChange.Add(added), description -> {
            host.recommission(id, description.cluster().members());
            host.start();
            promote(host, id, then);
        });
    }

    /** If the cluster replaces the learner because its disk was lost, the new learner is promoted instead. */
    private void promote(Host host, long id, Runnable then) {
        retryUntil(id, now -> isVoter(now, id) || currentId(host, id) != id, new MemberChange.Promote(id), now -> {
            if (isVoter(now, id)) then.run();
            else promote(host, currentId(host, id), then);
        });
    }

    /** Returns the id of the member on this host if the cluster knows it; otherwise {@code fallback}. */
    private static long currentId(Host host, long fallback) {
        var api = host.api();
        return api != null && api.state().membership().contains(api.memberId()) ? api.memberId() : fallback;
    }

    /**
     * Requests a change. If the leader of two voters is to be removed, it first transfers leadership. Otherwise the
     * other voter, if it is down at that time, would wait forever for the vote of the removed member.
     */
    private static void request(MemberApi api, MemberChange change) {
        var voters = api.state().membership().voters();
        var status = api.status();
        if (change instanceof MemberChange.Remove(long id) && voters.size() == 2 && status.leader() == id) {
            if (!status.isLeader()) return; // a later attempt will reach the leader
            for (long voter : voters) if (voter != id) api.transferLeadership(voter, outcome -> {});
        } else {
            api.changeMembers(change, outcome -> {});
        }
    }

    private static boolean isMember(Described description, long id) {
        return description.cluster().members().stream().anyMatch(member -> member.getID() == id);
    }

    private static boolean isVoter(Described description, long id) {
        var members = description.cluster().members();
        boolean isAwaited = description.cluster().disks().getOrDefault(id, id) == 0;
        return !isAwaited && members.stream().anyMatch(member -> member.getID() == id && !member.getIsLearner());
    }

    /**
     * Retries the change until some member has applied it. Checks this through the peer ports, because a member may not
     * be serving clients: if a single member has added a second voter and loses power, it serves only after that voter
     * has started.
     *
     * @param memberId the member that is changed
     */
    private void retryUntil(
            long memberId, Predicate<Described> applied, MemberChange change, Consumer<Described> then) {
        for (var host : hosts) {
            if (host.describe(memberId) instanceof Described description && applied.test(description)) {
                then.accept(description);
                return;
            }
        }
        var target = hosts.get(random.nextInt(hosts.size()));
        var api = target.api();
        var targetProcess = target.process();
        if (api != null && targetProcess != null) targetProcess.submit("api", () -> request(api, change));
        process.after(random.nextLong(RETRY_NANOS), "again", () -> retryUntil(memberId, applied, change, then));
    }
}
