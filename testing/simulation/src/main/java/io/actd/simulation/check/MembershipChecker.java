package io.actd.simulation.check;

import io.actd.extensions.managed.ManagedTable;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipEvent.Action;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Checks each change of a managed membership when the first member has applied it, and that all members are of one
 * cluster.
 */
public final class MembershipChecker {
    private final List<Host> hosts;
    private final Consumer<MembershipEvent> onEvent;
    private final Consumer<String> onViolation;
    private final Map<CoverageEvent, Long> coverage = new EnumMap<>(CoverageEvent.class);
    private final Set<String> drained = new HashSet<>();
    private MembershipState state = MembershipState.NONE;
    private long incarnation;
    private long revision;

    /** Creates a checker that passes each event to {@code onEvent}, once. */
    public MembershipChecker(List<Host> hosts, Consumer<MembershipEvent> onEvent, Consumer<String> onViolation) {
        this.hosts = hosts;
        this.onEvent = onEvent;
        this.onViolation = onViolation;
    }

    /** Returns the newest state that any member has ever applied. */
    public MembershipState state() {
        return state;
    }

    /** Returns how often each kind of change has occurred. */
    public Map<CoverageEvent, Long> coverage() {
        return coverage;
    }

    /** Schedules the check of an expectation; call at time 0. */
    public void expect(Expectation expectation, VirtualProcess process) {
        process.after(TimeUnit.SECONDS.toNanos(expectation.fromSeconds()), "expect", () -> {
            var from = observe();
            process.after(
                    TimeUnit.SECONDS.toNanos(expectation.toSeconds() - expectation.fromSeconds()), "expect", () -> {
                        if (!expectation.holds().test(from, observe())) {
                            onViolation.accept("EXPECTED %s at %d s, but %s follows %s"
                                    .formatted(expectation.description(), expectation.toSeconds(), observe(), from));
                        }
                    });
        });
    }

    private Expectation.Observation observe() {
        return new Expectation.Observation(
                state,
                revision,
                hosts.stream().filter(host -> host.openedApi() != null).count());
    }

    /** Checks all hosts; call after each step of the simulation. */
    public void afterStep() {
        for (var host : hosts) {
            var api = host.openedApi();
            if (api == null) continue;
            revision = Math.max(revision, api.state().store().revision());
            if (incarnation == 0) incarnation = api.disk().incarnation().id();
            if (incarnation != api.disk().incarnation().id()) {
                onViolation.accept("ONE_CLUSTER " + host.name() + " runs a second cluster");
            }
        }
        var before = state;
        state = before.orNewer(hosts);
        if (state.version() == before.version()) return;
        for (var event : state.eventsAfter(before)) {
            // The leader's changes are rejected unless they directly follow the state that it has seen.
            if (event.getVersion() == before.version() + 1) checkDecision(before, event);
            record(event);
            onEvent.accept(event);
        }
    }

    private void checkDecision(MembershipState before, MembershipEvent event) {
        var action = event.getAction();
        if (action != Action.PROMOTE && action != Action.DEMOTE && action != Action.REMOVE) return;
        int surplus = before.voters().size() - before.wantedVoters();
        boolean hasSuccessor = before.members().stream()
                .anyMatch(member -> member.getIsLearner() && !before.isDrained(member.getName()));
        var change = " " + action + " of " + event.getName() + " in " + before;
        boolean isMoving = before.voters().size() % 2 == 0;
        if (action == Action.DEMOTE && surplus <= 0 && (isMoving || !hasSuccessor)) {
            onViolation.accept("VOTERS_KEPT" + change);
        }
        if (action == Action.REMOVE && before.voters().contains(event.getMemberId())) {
            onViolation.accept("VOTERS_KEPT" + change);
        }
        if (action == Action.PROMOTE && surplus > 0) onViolation.accept("ONE_MOVE_AT_A_TIME" + change);
        boolean restoresVote = action == Action.PROMOTE
                && surplus < 0
                && ManagedTable.replacesLostDisk(before.managed(), event.getMemberId());
        if (before.managed().getSettings().getPaused() && before.managed().getMovingFrom() == 0 && !restoresVote) {
            onViolation.accept("PAUSE_HOLDS" + change);
        }
    }

    private void record(MembershipEvent event) {
        var action = event.getAction();
        if ((action == Action.JOIN || action == Action.PROMOTE) && drained.contains(event.getName())) {
            onViolation.accept("DRAINED_STAYS_OUT " + action + " of " + event.getName());
        }
        switch (action) {
            case DRAIN -> drained.add(event.getName());
            case CANCEL_DRAIN -> drained.remove(event.getName());
            case JOIN -> coverage.merge(CoverageEvent.REPLICA_JOINED, 1L, Long::sum);
            case PROMOTE -> coverage.merge(CoverageEvent.REPLICA_PROMOTED, 1L, Long::sum);
            case DEMOTE -> coverage.merge(CoverageEvent.VOTER_DEMOTED, 1L, Long::sum);
            case REMOVE -> coverage.merge(CoverageEvent.REPLICA_REMOVED, 1L, Long::sum);
            case CONFIGURE, TRANSFER_LEADERSHIP, UNRECOGNIZED -> {}
        }
    }
}
