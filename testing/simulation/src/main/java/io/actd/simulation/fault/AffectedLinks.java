package io.actd.simulation.fault;

import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.SimulatedNetwork.Link;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/**
 * The links that have bad weather. A fault's argument has this number in its thousands, and the strength below.
 *
 * @param number 0 for all links, 1 for all links of the machine, n from 2 on for the direction from the machine to the machine n
 *     - 1 places behind it
 */
record AffectedLinks(int number) {
    private static final int STRENGTH_LIMIT = 1000;
    private static final int ALL = 0;
    private static final int OF_HOST = 1;

    /** All links of the machine. */
    static final AffectedLinks HOST_LINKS = new AffectedLinks(OF_HOST);

    static AffectedLinks of(Fault fault) {
        return new AffectedLinks(fault.argument() / STRENGTH_LIMIT);
    }

    static int strength(Fault fault) {
        return fault.argument() % STRENGTH_LIMIT;
    }

    static AffectedLinks random(SplittableRandom random, int members) {
        int drawn = random.nextInt(3);
        return new AffectedLinks(drawn < 2 || members < 2 ? Math.min(drawn, OF_HOST) : 2 + random.nextInt(members - 1));
    }

    /** The argument of a fault with these links and this strength. */
    int argument(int strength) {
        if (strength >= STRENGTH_LIMIT) throw new IllegalArgumentException("as strong as " + strength);
        return number * STRENGTH_LIMIT + strength;
    }

    /** A filter for these links. It uses the present member ids of the machines. */
    Predicate<Link> links(Host target, List<Host> hosts) {
        if (number == ALL) return link -> true;
        if (number == OF_HOST) return link -> link.from() == target.memberId() || link.to() == target.memberId();
        var other = hosts.get((hosts.indexOf(target) + number - 1) % hosts.size());
        return link -> link.from() == target.memberId() && link.to() == other.memberId();
    }
}
