package io.actd.simulation.cluster;

import io.actd.actors.peer.Reachability;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.SplittableRandom;

/** Takes the place of Pekko Cluster: tells each member once a second which peers are reachable, truthfully or not. */
public final class FailureDetector {
    private static final long INTERVAL_NANOS = 1_000_000_000L;

    /** What the members are told instead of the truth. */
    public enum Lie {
        ALL_REACHABLE,
        NONE_REACHABLE,
        /** Reachability, versions and zones differ in each report. */
        RANDOM;

        /** The argument of a fault is an index into this list. */
        public static final List<Lie> ALL = List.of(values());
    }

    private final List<Host> hosts;
    private final SimulatedNetwork network;
    private final VirtualProcess process;
    private final SplittableRandom random;
    private final Deque<Lie> lies = new ArrayDeque<>();

    /** Creates a truthful detector, which runs in {@code process} once it is started. */
    public FailureDetector(
            List<Host> hosts, SimulatedNetwork network, VirtualProcess process, SplittableRandom random) {
        this.hosts = hosts;
        this.network = network;
        this.process = process;
        this.random = random;
    }

    /** Reports now, and then periodically. */
    public void start() {
        for (var host : hosts) {
            var peers = host.peers().all().stream()
                    .map(peer -> describe(host, peer))
                    .toList();
            network.report(host.memberId(), new Reachability(true, peers));
        }
        process.after(INTERVAL_NANOS, "detect", this::start);
    }

    /** Lies until the returned action runs. */
    public Runnable lie(Lie lie) {
        lies.push(lie);
        return () -> lies.remove(lie);
    }

    private Reachability.Peer describe(Host observer, Host peer) {
        var lie = lies.peek();
        if (lie == Lie.RANDOM) {
            return new Reachability.Peer(
                    peer.memberId(),
                    peer.name(),
                    "Up",
                    random.nextBoolean(),
                    hosts.get(random.nextInt(hosts.size())).zone(),
                    random.nextBoolean());
        }
        boolean reachable = lie == null ? observer.peers().isReachable(peer) : lie == Lie.ALL_REACHABLE;
        return new Reachability.Peer(peer.memberId(), peer.name(), "Up", reachable, peer.zone(), false);
    }
}
