package io.actd.simulation;

import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.raft.Message;
import io.actd.simulation.check.MembershipChecker;
import io.actd.simulation.check.MembershipGoal;
import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.fault.ManagedFaults;
import io.actd.simulation.fault.Nemesis;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** What a {@link Simulation} does in addition if the membership is managed. */
final class ManagedRun {
    /** Includes a member's backoff after two failures, which is eight grace periods. */
    static final Duration CONVERGENCE_TIMEOUT = Duration.ofSeconds(90);

    /** Longer than two grace periods of a voter, and than the wait before a leadership transfer. */
    private static final Duration UNCHANGED = Duration.ofSeconds(7);

    final MembershipChecker checker;
    private final List<Host> hosts;
    private final RunQueue queue;
    private final StabilityTracker stability;
    private final ManagedFaults faults;
    private long changedNanos;

    ManagedRun(
            ManagedPlan plan,
            List<Host> hosts,
            Nemesis nemesis,
            SimulatedNetwork network,
            RunQueue queue,
            SplittableRandom random,
            StabilityTracker stability,
            Consumer<String> onViolation) {
        this.hosts = hosts;
        this.queue = queue;
        this.stability = stability;
        this.checker = new MembershipChecker(hosts, this::onEvent, onViolation);
        var process = new VirtualProcess("op", queue, 1);
        this.faults = new ManagedFaults(hosts, nemesis, network, checker::state, process, random);
        nemesis.use(faults);
        plan.expectations().forEach(expectation -> checker.expect(expectation, process));
    }

    void afterStep() {
        checker.afterStep();
        // A host that is gone for good counts as a fault for as long as the cluster may need it.
        // So does a process that waits to be accepted.
        for (var host : hosts) {
            if (host.isInService()
                    ? host.openedApi() == null
                    : checker.state().version() == 0 || checker.state().isVoter(host)) {
                stability.recordDisturbance();
            }
        }
    }

    void onSent(PeerMessage message) {
        faults.onSent(message);
        if (message instanceof PeerMessage.Raft(Message.TimeoutNow transfer)) onChange();
    }

    private void onEvent(MembershipEvent event) {
        queue.trace()
                .event(
                        queue.now(),
                        "!",
                        "%s %s (%s): %s"
                                .formatted(event.getAction(), event.getName(), event.getReason(), checker.state()));
        onChange();
    }

    private void onChange() {
        changedNanos = queue.now();
        stability.recordDisturbance();
    }

    /**
     * Returns whether the cluster has reached its goal and has not changed since. Call periodically once all faults
     * have healed.
     */
    boolean converge(long healedNanos) {
        faults.assistRepair();
        if (!MembershipGoal.missing(checker.state(), hosts).isEmpty()) changedNanos = queue.now();
        return queue.now() - Math.max(changedNanos, healedNanos) >= UNCHANGED.toNanos();
    }

    /** Describes why {@link #converge} returns false. */
    String violation() {
        var missing = MembershipGoal.missing(checker.state(), hosts);
        return "MEMBERSHIP_CONVERGES " + (missing.isEmpty() ? "it keeps changing" : missing) + ": " + checker.state();
    }
}
