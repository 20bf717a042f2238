package io.actd.simulation.fault;

import com.google.protobuf.Message;
import io.actd.actors.peer.PeerMessage;
import io.actd.protocol.extension.MemberDrainRequest;
import io.actd.protocol.extension.MembershipSetRequest;
import io.actd.protocol.extension.MembershipSettings;
import io.actd.simulation.check.MembershipState;
import io.actd.simulation.cluster.FailureDetector;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.cluster.SimulatedNetwork;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Injects the faults and the operator's commands that only a managed cluster has. */
public final class ManagedFaults {
    private static final long RECENT_NANOS = 300_000_000L;

    private final List<Host> hosts;
    private final Nemesis nemesis;
    private final Supplier<MembershipState> membership;
    private final SplittableRandom random;
    private final FailureDetector detector;
    private final ChangeFaults changeFaults;

    /** Creates the injector, and starts the failure detector in {@code process}. */
    public ManagedFaults(
            List<Host> hosts,
            Nemesis nemesis,
            SimulatedNetwork network,
            Supplier<MembershipState> membership,
            VirtualProcess process,
            SplittableRandom random) {
        this.hosts = hosts;
        this.nemesis = nemesis;
        this.membership = membership;
        this.random = random;
        this.detector = new FailureDetector(hosts, network, process, random.split());
        this.changeFaults = new ChangeFaults(hosts, nemesis, network, membership, process, random.split());
        detector.start();
    }

    /** Call for every peer message when it is sent. */
    public void onSent(PeerMessage message) {
        if (message instanceof PeerMessage.Raft raft) changeFaults.onSent(raft.message());
    }

    void begin(PlannedFault fault, Host host) {
        switch (fault.kind()) {
            case PROCESS_DIES -> {
                nemesis.countIf(host.isRunning(), fault);
                host.decommission();
                host.stop(ExitCause.POWER_LOST);
            }
            case PROCESS_STARTS ->
                from(host).filter(each -> !each.isInService()).findFirst().ifPresent(stopped -> {
                    stopped.returnToService();
                    nemesis.count(fault);
                });
            case DISK_LOST -> nemesis.countIf(loseDisk(host), fault);
            case GRACEFUL_STOP ->
                Stream.concat(
                                Stream.of(host),
                                from(host)
                                        .skip(1)
                                        .filter(membership.get()::isVoter)
                                        .limit(fault.argument()))
                        .forEach(each -> nemesis.countIf(nemesis.switchOff(each, fault, each::stopGracefully), fault));
            case ZONE_OFF ->
                hosts.stream()
                        .filter(each -> each.zone().equals(host.zone()))
                        .forEach(each -> nemesis.countIf(
                                nemesis.switchOff(each, fault, () -> each.stop(ExitCause.KILLED)), fault));
            case DRAIN -> {
                call(drain(host.name(), false), () -> nemesis.count(fault));
                if (fault.argument() == 1) nemesis.undoAfter(fault, () -> call(drain(host.name(), true), () -> {}));
            }
            case POLICY_PAUSED -> {
                call(set(MembershipSettings.newBuilder().setPaused(true)), () -> nemesis.count(fault));
                nemesis.undoAfter(fault, this::resume);
            }
            case VOTERS_SET ->
                call(set(MembershipSettings.newBuilder().setVoters(fault.argument())), () -> nemesis.count(fault));
            case DETECTOR_LIES -> {
                nemesis.count(fault);
                nemesis.undoAfter(fault, detector.lie(FailureDetector.Lie.ALL.get(fault.argument())));
            }
            case FAULT_IN_CHANGE -> changeFaults.arm(fault);
            default -> throw new IllegalArgumentException(fault.toString());
        }
    }

    /**
     * Does the least that the cluster needs from an operator to repair itself: resumes the policy, and provides enough
     * processes. A dead voter returns only if there is no quorum without it, or no other host. Call repeatedly after
     * all faults have healed.
     */
    public void assistRepair() {
        var running = hosts.stream().filter(Host::isInService).toList();
        var stopped = hosts.stream().filter(host -> !host.isInService()).toList();
        var state = membership.get();
        if (state.managed().getSettings().getPaused()) resume();
        if (!running.stream().allMatch(Host::isRunning)) return;
        var known = MembershipState.newest(running);
        if (!hasQuorum(known, running) || !hasQuorum(state, running)) {
            stopped.stream()
                    .filter(host -> known.version() == 0 || known.isVoter(host) || state.isVoter(host))
                    .forEach(Host::returnToService);
        } else if (running.stream()
                        .filter(host -> !state.isDrained(host.name()))
                        .count()
                < state.wantedVoters()) {
            stopped.stream()
                    .filter(host -> !state.isDrained(host.name()))
                    .min(Comparator.comparing(state::isVoter))
                    .ifPresentOrElse(
                            Host::returnToService,
                            () -> call(drain(state.managed().getDrained(0), true), () -> {}));
        }
    }

    private static boolean hasQuorum(MembershipState state, List<Host> running) {
        return running.stream()
                        .filter(host -> state.isVoter(host) && !host.hasLostState())
                        .count()
                > state.voters().size() / 2;
    }

    /**
     * Loses a disk only while all voters respond to the leader. Otherwise a demotion may be under way, which could
     * leave this member as one of two voters. Another initial member must keep its disk, because bootstrapping assumes
     * that.
     */
    private boolean loseDisk(Host host) {
        var leader =
                hosts.stream().filter(Host::isLeader).findAny().map(Host::api).orElse(null);
        if (leader == null
                || hosts.stream()
                        .noneMatch(other -> other != host && other.isInitialMember() && !other.hasLostState())) {
            return false;
        }
        var voters = leader.state().membership().voters();
        long responding = hosts.stream()
                .filter(each -> voters.contains(each.memberId()) && each.isActiveVoter())
                .filter(each -> each.memberId() == leader.memberId()
                        || leader.connections().nanosSinceHeartbeatResponse(each.memberId()) < RECENT_NANOS)
                .count();
        if (responding < Math.max(3, voters.size())) return false;
        host.loseDisk(ExitCause.KILLED);
        return true;
    }

    /** Returns all hosts, beginning with this one. */
    private Stream<Host> from(Host first) {
        return IntStream.range(0, hosts.size()).mapToObj(i -> hosts.get((hosts.indexOf(first) + i) % hosts.size()));
    }

    private void resume() {
        call(set(MembershipSettings.newBuilder().setPaused(false)), () -> {});
    }

    private void call(Message request, Runnable onSuccess) {
        from(hosts.get(random.nextInt(hosts.size())))
                .map(Host::server)
                .filter(Objects::nonNull)
                .findFirst()
                .ifPresent(server -> server.process()
                        .submit("api", () -> server.call(request).thenRun(onSuccess)));
    }

    private static Message set(MembershipSettings.Builder settings) {
        return MembershipSetRequest.newBuilder().setSettings(settings).build();
    }

    private static Message drain(String name, boolean cancel) {
        return MemberDrainRequest.newBuilder().setName(name).setCancel(cancel).build();
    }
}
