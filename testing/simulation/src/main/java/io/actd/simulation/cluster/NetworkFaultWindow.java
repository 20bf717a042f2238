package io.actd.simulation.cluster;

import io.actd.simulation.cluster.SimulatedNetwork.Link;
import java.util.SplittableRandom;
import java.util.function.Predicate;

/** A period in which some links have {@link NetworkFaults}. Counts the messages that it affects. */
public final class NetworkFaultWindow {
    private final NetworkFaults faults;
    private final Predicate<Link> links;
    private final SplittableRandom random;
    private long hits;

    NetworkFaultWindow(NetworkFaults faults, Predicate<Link> links, SplittableRandom random) {
        this.faults = faults;
        this.links = links;
        this.random = random;
    }

    /** Returns the number of messages that it dropped, duplicated or delayed. */
    public long hits() {
        return hits;
    }

    boolean affects(Link link) {
        return links.test(link);
    }

    boolean drops() {
        return hit(faults.dropPerMille());
    }

    boolean duplicates() {
        return hit(faults.duplicatePerMille());
    }

    private boolean hit(int perMille) {
        boolean drawn = random.nextInt(1000) < perMille;
        if (drawn) hits++;
        return drawn;
    }

    boolean reorders() {
        return random.nextInt(1000) < faults.reorderPerMille();
    }

    long delayNanos() {
        if (faults.maxDelayNanos() == 0) return 0;
        hits++;
        return random.nextLong(faults.maxDelayNanos());
    }
}
