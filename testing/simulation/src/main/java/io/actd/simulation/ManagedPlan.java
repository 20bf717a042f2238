package io.actd.simulation;

import io.actd.actors.member.MemberConfig;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.simulation.check.Expectation;
import java.util.List;
import java.util.SplittableRandom;

/**
 * The part of a {@link Plan} that makes the membership managed.
 *
 * @param settings the flags of all processes
 * @param zones one letter for each host; empty for no zones
 * @param processes the number of hosts that start at once, the initial members first
 * @param expectations what a scenario checks in addition to the invariants
 */
public record ManagedPlan(MembershipSettings settings, String zones, int processes, List<Expectation> expectations) {
    public ManagedPlan {
        expectations = List.copyOf(expectations);
    }

    /** Returns the flags of the host with this index. */
    MemberConfig.Reconfiguration flagsOf(int host) {
        return new MemberConfig.Reconfiguration(true, 1, true, zones.isEmpty() ? "" : zones.substring(host, host + 1));
    }

    /** Returns settings whose grace periods are so short that many faults outlast them. */
    static ManagedPlan random(SplittableRandom random, int voters, int hosts) {
        var zones = new StringBuilder();
        if (random.nextInt(3) > 0) random.ints(hosts, 'a', 'd').forEach(zones::appendCodePoint);
        var settings = MembershipSettings.newBuilder()
                .setVoters(voters)
                .setVoterGraceMillis(1_000L * random.nextInt(1, 4))
                .setReplicaGraceMillis(1_000L * random.nextInt(4, 12))
                .setLeaderZone(random.nextInt(3) == 0 ? "a" : "");
        return new ManagedPlan(settings.build(), zones.toString(), hosts - random.nextInt(2), List.of());
    }
}
