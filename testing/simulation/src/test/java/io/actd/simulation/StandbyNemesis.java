package io.actd.simulation;

import io.actd.protocol.extension.StandbyChangeRequest;
import io.actd.protocol.extension.StandbyChangeRequest.Action;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.cluster.RpcRequest;
import io.actd.simulation.cluster.SimulatedNetwork.Link;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;

/** Injects random faults into a source and its standby, and runs random commands of an operator meanwhile. */
final class StandbyNemesis {
    /** The longest time for which a fault lasts. */
    static final Duration MAX_FAULT = Duration.ofSeconds(12);

    private static final List<String> FAILPOINTS =
            List.of("standby-before-fence", "standby-after-fence", "standby-before-unfence", "standby-after-promotion");

    private final StandbyClusters clusters;
    private final SplittableRandom random;
    private boolean runs = true;

    StandbyNemesis(StandbyClusters clusters) {
        this.clusters = clusters;
        this.random = clusters.random.split();
    }

    /** Starts the faults alone, so that the standby goes on following. */
    void startFaults() {
        clusters.link.callFaults = random.nextBoolean() ? 0.005 : 0;
        repeat(Duration.ofSeconds(20), this::injectFault);
    }

    void start() {
        startFaults();
        clusters.link.alarmFaults = 0.4;
        // Most takeovers meet a fault at the worst moment.
        clusters.link.onFence = () -> {
            if (random.nextInt(4) > 0) after(Duration.ofMillis(20), this::disturbTakeover);
        };
        repeat(Duration.ofSeconds(8), this::command);
    }

    /** The faults that have begun end within {@link #MAX_FAULT}. */
    void stop() {
        runs = false;
        clusters.link.callFaults = 0;
        clusters.link.alarmFaults = 0;
        clusters.link.onFence = () -> {};
        clusters.standby.forEach(host -> host.crashes().disarm());
    }

    private void repeat(Duration maxPause, Runnable action) {
        after(maxPause, () -> {
            if (!runs) return;
            action.run();
            repeat(maxPause, action);
        });
    }

    private void after(Duration maxDelay, Runnable action) {
        clusters.operator.after(random.nextLong(maxDelay.toNanos()), "nemesis", action);
    }

    private void command() {
        int kind = random.nextInt(12);
        send(kind == 0 ? Action.RESEED : kind < 3 ? Action.ABORT : Action.PROMOTE);
    }

    private void send(Action action) {
        var request = StandbyChangeRequest.newBuilder().setAction(action).setIgnoreClients(true);
        clusters.send(clusters.anyOf(clusters.standby), RpcRequest.of(request.build()));
    }

    private void disturbTakeover() {
        var leader = clusters.standby.stream().filter(Host::isLeader).findAny();
        switch (random.nextInt(4)) {
            case 0 -> send(Action.ABORT);
            case 1 -> cutOff(clusters.standby);
            default -> leader.ifPresent(this::disturb);
        }
    }

    private void injectFault() {
        var host = clusters.anyOf(clusters.standby);
        switch (random.nextInt(8)) {
            case 0 -> crash(clusters.anyOf(clusters.source));
            case 1 -> cutOff(clusters.standby);
            case 2 -> cutOff(List.of(host));
            case 3 -> {
                clusters.link.rejects = true;
                after(MAX_FAULT, () -> clusters.link.rejects = false);
            }
            case 4 ->
                host.crashes()
                        .atFailpoint(
                                FAILPOINTS.get(random.nextInt(FAILPOINTS.size())),
                                ExitCause.KILLED,
                                () -> restartLater(host));
            default -> disturb(host);
        }
    }

    private void disturb(Host host) {
        switch (random.nextInt(3)) {
            case 0 -> crash(host);
            case 1 -> pause(host);
            default -> isolate(host);
        }
    }

    private void crash(Host host) {
        if (!host.isRunning()) return;
        host.stop(random.nextBoolean() ? ExitCause.KILLED : ExitCause.POWER_LOST);
        restartLater(host);
    }

    private void restartLater(Host host) {
        after(MAX_FAULT, () -> {
            if (!host.isRunning()) host.start();
        });
    }

    private void pause(Host host) {
        var process = host.process();
        if (process == null) return;
        process.pause();
        after(MAX_FAULT, process::resume);
    }

    /** Separates a member of the standby from its peers. It still reaches the source. */
    private void isolate(Host host) {
        for (var peer : clusters.standby) {
            if (peer == host) continue;
            for (var link :
                    List.of(new Link(host.address(), peer.address()), new Link(peer.address(), host.address()))) {
                clusters.network.disconnect(link);
                after(MAX_FAULT, () -> clusters.network.reconnect(link));
            }
        }
    }

    private void cutOff(List<Host> hosts) {
        clusters.link.cutOff.addAll(hosts);
        after(MAX_FAULT, () -> hosts.forEach(clusters.link.cutOff::remove));
    }
}
