package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.server.ServerConfig;
import io.actd.testkit.SocketOwner;
import io.actd.testkit.TcpProxy;
import io.actd.testkit.TcpProxy.Link;
import io.actd.testkit.TcpProxy.Route;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/** The links between all members, which are open at first. */
final class Network {
    private record Direction(String from, String to) {}

    private final Map<Direction, Link> links = new ConcurrentHashMap<>();
    private final List<Link> blocked = new ArrayList<>();
    private final Supplier<List<ClusterMember>> running;

    /** @param running supplies the members whose processes are alive and not paused */
    Network(Supplier<List<ClusterMember>> running) {
        this.running = running;
    }

    /**
     * Starts a proxy for the peer port of a member. If the proxy cannot tell which member has opened a connection, it
     * closes the connection, which would otherwise bypass every partition. That member then connects again.
     */
    TcpProxy proxyFor(ServerConfig member) {
        try {
            return new TcpProxy(member.peerUrl(), socket -> SocketOwner.of(socket, running.get(), ClusterMember::pid)
                    .map(from -> new Route(link(from.name(), member.name()), link(member.name(), from.name()))));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Link link(String from, String to) {
        return links.computeIfAbsent(new Direction(from, to), direction -> new Link());
    }

    /**
     * Blocks each link between running members for which the predicate (from, to) holds. Returns once each has held
     * back data, so a partition that affects nobody fails the test.
     */
    void block(BiPredicate<ClusterMember, ClusterMember> which) {
        for (var from : running.get()) {
            for (var to : running.get()) {
                if (from != to && which.test(from, to)) blocked.add(link(from.name(), to.name()));
            }
        }
        blocked.forEach(Link::block);
        Await.until("the partition holds back data", () -> blocked.stream().allMatch(Link::hasHeldBack));
    }

    /** Opens all links, and delivers the data that they have held back. */
    void heal() {
        blocked.forEach(Link::open);
        blocked.clear();
    }
}
