package io.actd.simulation.fault;

import io.actd.simulation.cluster.Machine;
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
    private static final int ABOVE_STRENGTH = 1000;
    private static final int ALL = 0;
    private static final int OF_MACHINE = 1;

    /** All links of the machine. */
    static final AffectedLinks OF_ONE = new AffectedLinks(OF_MACHINE);

    static AffectedLinks of(Fault fault) {
        return new AffectedLinks(fault.argument() / ABOVE_STRENGTH);
    }

    static int strength(Fault fault) {
        return fault.argument() % ABOVE_STRENGTH;
    }

    static AffectedLinks drawn(SplittableRandom random, int members) {
        int drawn = random.nextInt(3);
        return new AffectedLinks(
                drawn < 2 || members < 2 ? Math.min(drawn, OF_MACHINE) : 2 + random.nextInt(members - 1));
    }

    /** The argument of a fault with these links and this strength. */
    int with(int strength) {
        if (strength >= ABOVE_STRENGTH) throw new IllegalArgumentException("as strong as " + strength);
        return number * ABOVE_STRENGTH + strength;
    }

    /** A filter for these links. It uses the present member ids of the machines. */
    Predicate<Link> links(Machine hit, List<Machine> machines) {
        if (number == ALL) return link -> true;
        if (number == OF_MACHINE) return link -> link.from() == hit.memberId() || link.to() == hit.memberId();
        var other = machines.get((machines.indexOf(hit) + number - 1) % machines.size());
        return link -> link.from() == hit.memberId() && link.to() == other.memberId();
    }
}
