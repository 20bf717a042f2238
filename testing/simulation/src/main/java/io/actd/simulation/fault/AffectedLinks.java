package io.actd.simulation.fault;

import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.SimulatedNetwork.Link;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * The links that a network fault affects. A fault's argument is {@code 1000 * number + strength}.
 *
 * @param number 0 for all links, 1 for all links of the host, n &ge; 2 for the direction from the host to the (n - 1)th
 *     host after it
 */
record AffectedLinks(int number) {
    private static final int STRENGTH_LIMIT = 1000;
    private static final int ALL = 0;
    private static final int OF_HOST = 1;

    /** All links of the host. */
    static final AffectedLinks HOST_LINKS = new AffectedLinks(OF_HOST);

    static AffectedLinks of(PlannedFault fault) {
        return new AffectedLinks(fault.argument() / STRENGTH_LIMIT);
    }

    static int strength(PlannedFault fault) {
        return fault.argument() % STRENGTH_LIMIT;
    }

    static AffectedLinks random(SplittableRandom random, int members) {
        int drawn = random.nextInt(3);
        return new AffectedLinks(drawn < 2 || members < 2 ? Math.min(drawn, OF_HOST) : 2 + random.nextInt(members - 1));
    }

    /** Encodes these links and a strength as the argument of a fault. */
    int argument(int strength) {
        if (strength >= STRENGTH_LIMIT) throw new IllegalArgumentException("strength out of range: " + strength);
        return number * STRENGTH_LIMIT + strength;
    }

    /** Returns a filter for these links, which looks up the hosts' current addresses. */
    Predicate<Link> links(Host target, List<Host> hosts) {
        if (number == ALL) return link -> true;
        if (number == OF_HOST) return link -> link.from() == target.address() || link.to() == target.address();
        var other = hosts.get((hosts.indexOf(target) + number - 1) % hosts.size());
        return link -> link.from() == target.address() && link.to() == other.address();
    }
}
