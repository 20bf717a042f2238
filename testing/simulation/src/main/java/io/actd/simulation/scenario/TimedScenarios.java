package io.actd.simulation.scenario;

import io.actd.simulation.scenario.TimedScenario.Requirement;
import io.actd.testkit.fault.Fault.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;

/** The catalogue of timed scenarios. */
public final class TimedScenarios {
    private final List<TimedScenario> all = new ArrayList<>();

    private TimedScenarios() {}

    /** All scenarios, in the order of the track record. */
    public static List<TimedScenario> all() {
        var scenarios = new TimedScenarios();
        DurabilityScenarios.addTo(scenarios);
        DamageScenarios.addTo(scenarios);
        ReadScenarios.addTo(scenarios);
        WatchScenarios.addTo(scenarios);
        CallScenarios.addTo(scenarios);
        LeaseScenarios.addTo(scenarios);
        MemberScenarios.addTo(scenarios);
        scenarios.addLeaderFault("leader-cannot-receive", "the leader can send but not receive", Kind.ISOLATE_INBOUND);
        scenarios.addLeaderFault("leader-cannot-send", "the leader can receive but not send", Kind.ISOLATE_OUTBOUND);
        scenarios.addLeaderFault("lost-link", "the leader is disconnected from one follower", Kind.DISCONNECT_PAIR);
        scenarios.addLeaderFault("no-calls", "clients cannot reach the leader", Kind.DROP_CLIENT_CALLS);
        ManagedScenarios.addTo(scenarios);
        return scenarios.all;
    }

    /** Adds a scenario with the defaults, for the caller to configure. */
    TimedScenario add(String name, String description) {
        all.add(new TimedScenario(name, description));
        return all.getLast();
    }

    private void addLeaderFault(String name, String description, Kind kind) {
        add(name, description).durationSeconds(10).lastingLeaderFault(kind).requires(Requirement.fault(kind));
    }

    /** The names of all scenarios. */
    public static List<String> names() {
        return all().stream().map(scenario -> scenario.name).toList();
    }

    /**
     * Looks up a scenario.
     *
     * @throws NoSuchElementException if there is no scenario with that name
     */
    public static TimedScenario named(String name) {
        return all().stream()
                .filter(scenario -> scenario.name.equals(name))
                .findFirst()
                .orElseThrow(() -> new NoSuchElementException("no scenario " + name + "; there are " + names()));
    }
}
