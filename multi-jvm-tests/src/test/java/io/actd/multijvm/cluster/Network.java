package io.actd.multijvm.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** The links between all members, open at first, and the packet loss on them. */
final class Network implements AutoCloseable {
    private record Ends(String from, String to) {}

    private final Map<Ends, Link> links = new ConcurrentHashMap<>();
    private final List<Ends> cut = new ArrayList<>(); // in the order they were blocked
    private @Nullable PacketLoss loss;

    Link link(String from, String to) {
        return links.computeIfAbsent(new Ends(from, to), ends -> new Link());
    }

    /** Blocks every link between these members for which the predicate (from, to) holds. */
    void cut(List<String> members, BiPredicate<String, String> which) {
        for (String from : members) {
            for (String to : members) {
                if (!from.equals(to) && which.test(from, to)) {
                    link(from, to).cut();
                    cut.add(new Ends(from, to));
                }
            }
        }
    }

    /** Whether every blocked link has held back data. A partition counts as a fault only if it affected the members. */
    boolean felt() {
        return cut.stream().allMatch(ends -> link(ends.from(), ends.to()).hasHeldBack());
    }

    /** Starts dropping this percentage of packets to and from these ports. */
    PacketLoss lose(int percent, List<Integer> ports) {
        PacketLoss begun = PacketLoss.of(percent, ports);
        loss = begun;
        return begun;
    }

    /** Opens all links, delivers the data they held back, and stops packet loss. */
    void heal() {
        if (loss != null) {
            loss.close();
            loss = null;
        }
        cut.forEach(ends -> link(ends.from(), ends.to()).heal());
        cut.clear();
    }

    @Override
    public void close() {
        heal();
    }
}
