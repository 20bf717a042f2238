package io.actd.simulation.cluster;

import io.actd.simulation.scheduler.RunQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * Empty hosts with the flags of a managed cluster, in a network of their own. That violates the assumption of
 * bootstrapping, so they form a second cluster. No client calls it, and its invariants are not checked.
 */
public final class SecondCluster {
    private final List<Host> first;
    private final List<Host> second = new ArrayList<>();

    /** The hosts that those of the second cluster discover. */
    private final List<Host> visible = new ArrayList<>();

    /** Starts one host with an empty disk for each host of the first cluster. */
    public SecondCluster(List<Host> first, RunQueue queue) {
        this(first, queue, false);
    }

    /** Starts one host with a copy of the disk of each host of the first cluster, which has not bootstrapped yet. */
    public static SecondCluster fromCopiedDisks(List<Host> first, RunQueue queue) {
        return new SecondCluster(first, queue, true);
    }

    private SecondCluster(List<Host> first, RunQueue queue, boolean copiesDisks) {
        this.first = first;
        var random = new SplittableRandom(queue.steps());
        var network = new SimulatedNetwork(queue, random.split(), message -> {});
        for (var original : first) {
            var host = new Host(
                    original.flags(),
                    original.managed(),
                    network,
                    queue,
                    random.split(),
                    new Host.Listener() {},
                    visible);
            host.setAddresses(host.addresses().movedTo("http://second-" + host.name() + ":2380"));
            if (copiesDisks) host.disk().restore(original.disk().copyImage());
            second.add(host);
        }
        visible.addAll(second);
        second.forEach(Host::start);
    }

    /** Lets the second cluster discover the first. */
    public void meetFirst() {
        visible.addAll(first);
    }

    /** Kills the second cluster. Returns whether all its members had stopped by themselves. */
    public boolean stop() {
        boolean superseded = second.stream().allMatch(Host::wasSuperseded);
        second.forEach(host -> host.stop(Host.ExitCause.KILLED));
        return superseded;
    }
}
