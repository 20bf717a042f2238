package io.actd.simulation.fault;

import io.actd.actors.api.MemberChange;
import io.actd.actors.bootstrap.JoinMessage.Described;
import io.actd.actors.member.MemberApi;
import io.actd.protocol.api.Member;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Machine;
import io.actd.simulation.cluster.Machine.End;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The operator that adds and removes members, one at a time. It removes a member for ever and wipes its machine, or adds a wiped
 * machine as a new member, first as a learner or directly as a voter. It repeats each request, at random members, until the
 * change is done.
 */
public final class MemberChanges {
    private static final long AGAIN_NANOS = 700_000_000L;
    private static final long FAREWELL_NANOS = 2_000_000_000L;
    private static final long FIRST_NEW_ID = 0x1001;

    private final List<Machine> machines;
    private final SplittableRandom random;
    private final StabilityTracker calm;
    private final VirtualProcess process;
    private long nextId = FIRST_NEW_ID;
    private boolean busy;

    public MemberChanges(List<Machine> machines, RunQueue queue, SplittableRandom random, StabilityTracker calm) {
        this.machines = machines;
        this.random = random;
        this.calm = calm;
        this.process = new VirtualProcess("op", queue, 1);
    }

    /** True if no change is running. */
    public boolean isIdle() {
        return !busy;
    }

    /** Removes the machine's member, if there are other voters. */
    void leave(Machine machine, Runnable done) {
        if (begins(machine.isInService() && voters() > 1)) takeOut(machine, () -> end(done));
    }

    /** Adds a machine that is out of service, if there is one. */
    void join(boolean asLearner, Runnable done) {
        var spare = machines.stream().filter(machine -> !machine.isInService()).findFirst();
        if (begins(spare.isPresent() && voters() > 0)) bringIn(spare.orElseThrow(), asLearner, () -> end(done));
    }

    /** Removes the machine's member, and adds the machine again with an empty disk. */
    void replace(Machine machine, boolean asLearner, Runnable done) {
        if (begins(machine.isInService() && voters() > 1))
            takeOut(machine, () -> bringIn(machine, asLearner, () -> end(done)));
    }

    /** Replaces a member that no longer starts, even while there is no leader. */
    void replaceDamaged(Machine machine, boolean asLearner, Runnable done) {
        if (busy) throw new IllegalStateException("another change is under way");
        busy = true;
        calm.wrongs();
        takeOut(machine, () -> bringIn(machine, asLearner, () -> end(done)));
    }

    private boolean begins(boolean possible) {
        boolean damaged = machines.stream().anyMatch(machine -> machine.disk().isDamaged() || machine.hasForgotten());
        if (busy || damaged || !possible) return false;
        busy = true;
        calm.wrongs();
        return true;
    }

    private void end(Runnable done) {
        busy = false;
        calm.rights();
        done.run();
    }

    /** The number of voters according to the leader, 0 if there is none. */
    private int voters() {
        for (var machine : machines) {
            var api = machine.api();
            if (api != null && api.status().isLeader())
                return api.state().membership().voters().size();
        }
        return 0;
    }

    // ---- out

    private void takeOut(Machine machine, Runnable then) {
        long id = machine.memberId();
        machine.mayEnd();
        until(id, Described::removed, new MemberChange.Remove(id), seen -> farewell(machine, then));
    }

    /**
     * A removed member ends by itself when it learns of its removal; otherwise it is killed here. This must not be too early:
     * with two voters, the other voter must first learn from the removed member that it is alone.
     */
    private void farewell(Machine machine, Runnable then) {
        process.after(FAREWELL_NANOS + random.nextLong(FAREWELL_NANOS), "retire", () -> {
            machine.retire();
            machine.end(End.KILLED);
            then.run();
        });
    }

    // ---- in

    private void bringIn(Machine machine, boolean asLearner, Runnable then) {
        long id = nextId++;
        var added = Member.newBuilder()
                .setID(id)
                .addAllPeerURLs(machine.config().self().getPeerURLsList())
                .setIsLearner(asLearner)
                .build();
        until(id, seen -> isMember(seen, id), new MemberChange.Add(added), seen -> {
            machine.enlist(id, seen.cluster().members());
            machine.start();
            promote(machine, id, then);
        });
    }

    /** If the cluster replaces the learner because its disk was lost, the new learner is promoted instead. */
    private void promote(Machine machine, long id, Runnable then) {
        until(id, now -> isVoter(now, id) || currentId(machine, id) != id, new MemberChange.Promote(id), now -> {
            if (isVoter(now, id)) then.run();
            else promote(machine, currentId(machine, id), then);
        });
    }

    /** The id of the member that runs on this machine, if the cluster knows it; otherwise the given one. */
    private static long currentId(Machine machine, long otherwise) {
        var api = machine.api();
        return api != null && api.state().membership().contains(api.memberId()) ? api.memberId() : otherwise;
    }

    /**
     * Requests a change. If the leader of two voters is to be removed, it first hands over the leadership. Otherwise, if the
     * other voter is down at that time, it would wait for ever for the vote of the removed member.
     */
    private static void ask(MemberApi api, MemberChange change) {
        var voters = api.state().membership().voters();
        var status = api.status();
        if (change instanceof MemberChange.Remove(long id) && voters.size() == 2 && status.leader() == id) {
            if (!status.isLeader()) return; // a later attempt asks the leader
            for (long voter : voters) if (voter != id) api.transferLeadership(voter, outcome -> {});
        } else {
            api.changeMembers(change, outcome -> {});
        }
    }

    private static boolean isMember(Described seen, long id) {
        return seen.cluster().members().stream().anyMatch(member -> member.getID() == id);
    }

    private static boolean isVoter(Described seen, long id) {
        var members = seen.cluster().members();
        boolean isAwaited = seen.cluster().disks().getOrDefault(id, id) == 0;
        return !isAwaited && members.stream().anyMatch(member -> member.getID() == id && !member.getIsLearner());
    }

    /**
     * Requests the change again and again until a member has applied it. It checks this at the peer ports, because a member may
     * not serve clients: if a single member has added a second voter and loses power, it serves only after that voter has
     * started.
     *
     * @param about the member that is changed
     */
    private void until(long about, Predicate<Described> applied, MemberChange change, Consumer<Described> then) {
        for (var machine : machines) {
            if (machine.describe(about) instanceof Described seen && applied.test(seen)) {
                then.accept(seen);
                return;
            }
        }
        var asked = machines.get(random.nextInt(machines.size()));
        var api = asked.api();
        var its = asked.process();
        if (api != null && its != null) its.soon("api", () -> ask(api, change));
        process.after(random.nextLong(AGAIN_NANOS), "again", () -> until(about, applied, change, then));
    }
}
