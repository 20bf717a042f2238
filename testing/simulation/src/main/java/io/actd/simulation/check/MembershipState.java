package io.actd.simulation.check;

import io.actd.extensions.managed.ManagedTable;
import io.actd.protocol.api.Member;
import io.actd.protocol.extension.ManagedMembership;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.simulation.cluster.Host;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/** The members of a managed cluster and its replicated settings, as one member has applied them. */
public record MembershipState(List<Member> members, ManagedMembership managed) {
    static final MembershipState NONE = new MembershipState(List.of(), ManagedMembership.getDefaultInstance());

    /** Returns the newest state that the running process of one of these hosts has. */
    public static MembershipState newest(List<Host> hosts) {
        return NONE.orNewer(hosts);
    }

    MembershipState orNewer(List<Host> hosts) {
        var newest = this;
        for (var host : hosts) {
            var api = host.openedApi();
            if (api == null) continue;
            var managed = ManagedTable.of(api).get();
            if (managed.getVersion() > newest.version()) {
                newest = new MembershipState(api.state().members().all(), managed);
            }
        }
        return newest;
    }

    /** Increases with each change; 0 until the membership is managed. */
    public long version() {
        return managed.getVersion();
    }

    /** Returns the IDs of the voters. */
    public List<Long> voters() {
        return members.stream()
                .filter(member -> !member.getIsLearner())
                .map(Member::getID)
                .toList();
    }

    /** Returns the number of voters that the settings ask for. */
    public int wantedVoters() {
        return managed.getSettings().getVoters();
    }

    /** Returns whether the member that runs, or last ran, on this host has a vote. */
    public boolean isVoter(Host host) {
        return voters().contains(host.memberId());
    }

    /** Returns whether an operator has drained this name. */
    public boolean isDrained(String name) {
        return managed.getDrainedList().contains(name);
    }

    List<MembershipEvent> eventsAfter(MembershipState earlier) {
        return managed.getEventsList().stream()
                .filter(event -> event.getVersion() > earlier.version())
                .toList();
    }

    /** Returns the sorted names, with the replicas in parentheses, as in {@code m1 m2 (m3) m4}. */
    @Override
    public String toString() {
        return members.stream()
                .sorted(Comparator.comparing(Member::getName))
                .map(member -> member.getIsLearner() ? "(" + member.getName() + ")" : member.getName())
                .collect(Collectors.joining(" "));
    }
}
