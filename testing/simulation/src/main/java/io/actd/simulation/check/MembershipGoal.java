package io.actd.simulation.check;

import io.actd.protocol.extension.MembershipEvent;
import io.actd.simulation.cluster.Host;
import java.util.Collections;
import java.util.List;

/** The membership that a managed cluster must reach once all faults have healed. */
public final class MembershipGoal {
    /** After this number of failures, the policy avoids a member for longer than a simulation lasts. */
    private static final int MAX_FAILURES = 3;

    private MembershipGoal() {}

    /** Describes what is still missing; empty if the goal is reached. */
    public static String missing(MembershipState state, List<Host> hosts) {
        var running = hosts.stream().filter(Host::isInService).toList();
        for (var host : running) {
            if (state.isDrained(host.name())) return host.name() + " is drained but has not exited";
            if (host.api() == null
                    || host.isStopping()
                    || state.members().stream().noneMatch(member -> member.getID() == host.memberId())) {
                return host.name() + " is not a serving member";
            }
        }
        for (var host : running) {
            var advertised = List.of(host.addresses().advertised());
            if (state.members().stream()
                    .noneMatch(member -> member.getID() == host.memberId()
                            && member.getPeerURLsList().equals(advertised))) {
                return "the peer URL of " + host.name() + " is not recorded";
            }
        }
        if (state.members().size() != running.size()) return "a dead member remains";
        if (state.voters().size() != state.wantedVoters()) return state.wantedVoters() + " voters are wanted";
        var zones = running.stream().filter(state::isVoter).map(Host::zone).toList();
        int most = zones.stream()
                .mapToInt(zone -> Collections.frequency(zones, zone))
                .max()
                .orElse(0);
        var leaderZone = state.managed().getSettings().getLeaderZone();
        boolean leaderElsewhere = !leaderZone.isEmpty()
                && running.stream()
                        .noneMatch(host -> host.isLeader() && host.zone().equals(leaderZone));
        for (var host : running) {
            if (failures(state, host) >= MAX_FAILURES) continue;
            if (!state.isVoter(host) && Collections.frequency(zones, host.zone()) + 1 < most) {
                return "the voters are in zones " + zones + ", but " + host.name() + " is in " + host.zone();
            }
            if (leaderElsewhere
                    && host.zone().equals(leaderZone)
                    && (state.isVoter(host) || !zones.contains(leaderZone))) {
                return host.name() + " could lead from the preferred zone";
            }
        }
        return "";
    }

    private static long failures(MembershipState state, Host host) {
        return state.managed().getEventsList().stream()
                .filter(event -> event.getAction() == MembershipEvent.Action.DEMOTE
                        && event.getCause() == MembershipEvent.Cause.SILENT)
                .filter(event -> event.getName().equals(host.name()))
                .count();
    }
}
