package io.actd.simulation.cluster;

import io.actd.actors.bootstrap.DuplicateBootstrapDetector;
import io.actd.actors.bootstrap.DuplicateBootstrapDetector.Evidence;
import io.actd.protocol.join.ClusterInfoRequest;
import io.actd.simulation.scheduler.RunQueue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Empty hosts with the flags of a managed cluster, in a network of their own. That violates the assumption of bootstrapping, so they
 * form a second cluster. No client calls it, and its invariants are not checked.
 */
public final class SecondCluster {
    private final List<Host> first;
    private final List<Host> hosts = new ArrayList<>();

    /** Starts one host for each host of the first cluster. */
    public SecondCluster(List<Host> first, RunQueue queue) {
        this.first = first;
        var random = new SplittableRandom(queue.steps());
        var network = new SimulatedNetwork(queue, random.split(), message -> {});
        for (var host : first)
            hosts.add(new Host(host.flags(), network, queue, random.split(), new Host.Listener() {}, hosts));
        hosts.forEach(Host::start);
    }

    /** Lets each member query the other cluster. Returns whether all of the second cluster would stop, and none of the first. */
    public boolean meetFirstAndStop() {
        boolean detected = hosts.stream()
                        .allMatch(host ->
                                host.isActiveVoter() && evidence(host, first.getFirst()) == Evidence.LIVE_CLUSTER)
                && first.stream().allMatch(host -> evidence(host, hosts.getFirst()) == Evidence.NONE);
        hosts.forEach(host -> host.stop(Host.ExitCause.KILLED));
        return detected;
    }

    private static Evidence evidence(Host host, Host other) {
        var member = host.api();
        var response = other.respond(ClusterInfoRequest.getDefaultInstance());
        if (member == null || response == null) return Evidence.NONE;
        var incarnation = member.disk().incarnation();
        var age = Duration.ofMillis(member.state().current().clock().epochMillis() - incarnation.sinceMillis());
        return new DuplicateBootstrapDetector(
                        member.clusterId(),
                        incarnation,
                        member.disk().disk(),
                        member.state().membership().voters(),
                        Set.copyOf(host.flags().self().getPeerURLsList()),
                        age)
                .managedEvidence(response);
    }
}
