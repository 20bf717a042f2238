package io.actd.multijvm.cluster;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** The links between all members, open at first, and the packet loss on them. */
final class Network implements AutoCloseable {
    private record Direction(String from, String to) {}

    private final Map<Direction, Link> links = new ConcurrentHashMap<>();
    private final List<Direction> blocked = new ArrayList<>(); // in the order they were blocked
    private @Nullable PacketLoss loss;

    Link link(String from, String to) {
        return links.computeIfAbsent(new Direction(from, to), direction -> new Link());
    }

    /** Blocks every link between these members for which the predicate (from, to) holds. */
    void block(List<String> members, BiPredicate<String, String> which) {
        for (String from : members) {
            for (String to : members) {
                if (!from.equals(to) && which.test(from, to)) {
                    link(from, to).block();
                    blocked.add(new Direction(from, to));
                }
            }
        }
    }

    /** Whether every blocked link has held back data. A partition counts as a fault only if it affected the members. */
    boolean isEffective() {
        return blocked.stream()
                .allMatch(direction -> link(direction.from(), direction.to()).hasHeldBack());
    }

    /** Starts dropping this percentage of packets to and from these ports. */
    PacketLoss lose(int percent, List<Integer> ports) {
        PacketLoss startNanos = PacketLoss.of(percent, ports);
        loss = startNanos;
        return startNanos;
    }

    /** Opens all links, delivers the data they held back, and stops packet loss. */
    void heal() {
        if (loss != null) {
            loss.close();
            loss = null;
        }
        blocked.forEach(direction -> link(direction.from(), direction.to()).heal());
        blocked.clear();
    }

    @Override
    public void close() {
        heal();
    }
}
