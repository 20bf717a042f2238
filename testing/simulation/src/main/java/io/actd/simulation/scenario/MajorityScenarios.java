package io.actd.simulation.scenario;

import static io.actd.simulation.scenario.Scenario.Requirement.fault;

import io.actd.simulation.fault.Fault.Kind;
import java.util.List;

/** Scenarios in which the leader has a lasting fault, and the other members must still serve clients. */
final class MajorityScenarios {
    private MajorityScenarios() {}

    static List<Scenario> all() {
        return List.of(
                lastingLeaderFault(
                        "leader-cannot-receive", "the leader can send but not receive", Kind.ISOLATE_INBOUND),
                lastingLeaderFault("leader-cannot-send", "the leader can receive but not send", Kind.ISOLATE_OUTBOUND),
                lastingLeaderFault("lost-link", "the leader is disconnected from one follower", Kind.DISCONNECT_PAIR),
                lastingLeaderFault("no-calls", "clients cannot reach the leader", Kind.DROP_CLIENT_CALLS));
    }

    private static Scenario lastingLeaderFault(String name, String description, Kind kind) {
        return Scenario.of(
                name, description, 3, builder -> builder.durationSeconds(10).lastingLeaderFault(kind), fault(kind));
    }
}
