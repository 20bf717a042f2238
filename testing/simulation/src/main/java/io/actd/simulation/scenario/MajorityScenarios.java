package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.Scenario.Requirement.fault;

import io.actd.simulation.fault.Fault.Kind;
import java.util.List;

/** Scenarios in which the leader has a lasting fault, and the other members must still serve clients. */
final class MajorityScenarios {
    private MajorityScenarios() {}

    static List<Scenario> all() {
        return List.of(
                lastingLeaderFault("deaf-leader", "the leader is heard by all and hears nobody", Kind.ISOLATE_INBOUND),
                lastingLeaderFault("mute-leader", "the leader hears all and is heard by nobody", Kind.ISOLATE_OUTBOUND),
                lastingLeaderFault(
                        "lost-link", "the leader and one other do not hear each other", Kind.DISCONNECT_PAIR),
                lastingLeaderFault("no-calls", "the leader can not be reached by clients", Kind.DROP_CLIENT_CALLS));
    }

    private static Scenario lastingLeaderFault(String name, String description, Kind kind) {
        return Scenario.of(
                name, description, 3, builder -> builder.durationSeconds(10).lastingLeaderFault(kind), fault(kind));
    }
}
