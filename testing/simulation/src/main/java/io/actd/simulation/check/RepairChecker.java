package io.actd.simulation.check;

import io.actd.actors.api.MemberEvent;
import io.actd.actors.api.Problem;
import io.actd.simulation.cluster.Host;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Checks that members give up neither a record nor a store without a reason, and counts their repairs (ADR 25). */
public final class RepairChecker {
    private final List<Host> hosts;
    private final Consumer<String> onViolation;
    private final Map<CoverageEvent, Long> coverage = new EnumMap<>(CoverageEvent.class);
    private final Set<Host> waiting = new HashSet<>();

    /** Creates a checker that reports to {@code onViolation}. */
    public RepairChecker(List<Host> hosts, Consumer<String> onViolation) {
        this.hosts = hosts;
        this.onViolation = onViolation;
    }

    /**
     * Checks an event of a member. The simulation never damages the last copy of a record, but random I/O errors may
     * hide it.
     */
    public void onEvent(Host host, MemberEvent event) {
        switch (event) {
            case MemberEvent.RecordsRepaired repaired -> count(CoverageEvent.RECORDS_REPAIRED);
            case MemberEvent.SnapshotInstalled installed
            when installed.wasCorrupt() -> count(CoverageEvent.STORE_REPLACED);
            case MemberEvent.RecordsLost lost
            when !host.hasHadIoErrors() ->
                onViolation.accept("NO_FALSE_LOSS " + host.name() + " reports " + lost + ", but no data is lost");
            default -> {}
        }
    }

    /** Checks all hosts; call after each step of the simulation. */
    public void afterStep() {
        for (var host : hosts) {
            var api = host.openedApi();
            if (api == null || api.serviceStatus().storeFault() != Problem.AWAITS_REPAIR) waiting.remove(host);
            else if (waiting.add(host)) count(CoverageEvent.APPLIER_AWAITED_REPAIR);
            if (api != null && api.state().isCorrupt() && !host.disk().wasCorrupted() && !host.hasHadIoErrors()) {
                onViolation.accept("STORE_KEPT " + host.name() + " has given up an intact store: "
                        + api.state().store().damage().corruption());
            }
        }
    }

    private void count(CoverageEvent event) {
        coverage.merge(event, 1L, Long::sum);
    }

    /** Returns how often each kind of repair has occurred. */
    public Map<CoverageEvent, Long> coverage() {
        return coverage;
    }
}
