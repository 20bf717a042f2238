package io.actd.simulation.fault;

import io.actd.simulation.cluster.SimulatedNetwork.Link;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;

/** Computes the disconnected links for each kind of partition. Hosts are identified by their addresses. */
final class Partitions {
    private Partitions() {}

    /**
     * Returns the links that a fault disconnects.
     *
     * @param target the host that the fault targets
     * @param hosts all hosts, in neighbour order
     * @param serving the hosts that run a member
     */
    static List<Link> of(PlannedFault fault, long target, List<Long> hosts, List<Long> serving) {
        var side = side(fault.argument(), target, hosts);
        return switch (fault.kind()) {
            case ISOLATE, UNPLUGGED -> links(hosts, (from, to) -> from == target || to == target);
            case ISOLATE_INBOUND -> links(hosts, (from, to) -> to == target);
            case ISOLATE_OUTBOUND -> links(hosts, (from, to) -> from == target);
            case DISCONNECT_PAIR -> {
                long next = hosts.get((hosts.indexOf(target) + 1) % hosts.size());
                yield links(
                        List.of(target, next),
                        (from, to) -> fault.argument() == 0 || from == (fault.argument() == 1 ? target : next));
            }
            case SPLIT -> links(hosts, (from, to) -> side.contains(from) != side.contains(to));
            case SPLIT_ONE_WAY -> links(hosts, (from, to) -> side.contains(from) && !side.contains(to));
            case RING -> ring(fault.argument() % 2 == 0, serving);
            default -> throw new IllegalArgumentException(fault.toString());
        };
    }

    private static List<Link> links(List<Long> hosts, BiPredicate<Long, Long> isDisconnected) {
        var links = new ArrayList<Link>();
        for (long from : hosts) {
            for (long to : hosts) {
                if (from != to && isDisconnected.test(from, to)) links.add(new Link(from, to));
            }
        }
        return links;
    }

    /** Returns the target together with those hosts after it whose bits are set. */
    private static Set<Long> side(int bits, long target, List<Long> hosts) {
        var side = new TreeSet<>(Set.of(target));
        int first = hosts.indexOf(target) + 1;
        for (int i = 0; i < hosts.size() - 1; i++) {
            if ((bits >> i & 1) == 1) side.add(hosts.get((first + i) % hosts.size()));
        }
        return side;
    }

    private static List<Link> ring(boolean bothWays, List<Long> members) {
        int size = members.size();
        return links(members, (from, to) -> {
            int ahead = Math.floorMod(members.indexOf(to) - members.indexOf(from), size);
            return ahead != 1 && !(bothWays && ahead == size - 1);
        });
    }
}
