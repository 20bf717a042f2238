package io.actd.multijvm.cluster;

import io.actd.testkit.fault.Fault;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** Injects the faults of a scenario into real processes, and remembers how to end them. */
public final class FaultInjector {
    private final FaultCluster cluster;
    private final Random random;
    private final Set<ClusterMember> faulty = new HashSet<>();
    private final List<Runnable> beforeRestart = new ArrayList<>();
    private final List<Runnable> afterRestart = new ArrayList<>();

    /** @param random selects the followers */
    public FaultInjector(FaultCluster cluster, Random random) {
        this.cluster = cluster;
        this.random = random;
    }

    /** Injects the fault, and returns once it has taken effect. The cluster must have the devices for it. */
    public void inject(Fault fault) {
        switch (fault.target()) {
            case LEADER -> inject(fault, cluster.leader());
            case FOLLOWER -> inject(fault, healthyFollower());
            case FIRST -> inject(fault, cluster.member(0));
            case SECOND -> inject(fault, cluster.member(1));
            case THIRD -> inject(fault, cluster.member(2));
            case ALL -> injectEverywhere(fault);
        }
    }

    private ClusterMember healthyFollower() {
        var followers = cluster.followers().stream().filter(this::isHealthy).toList();
        return followers.get(random.nextInt(followers.size()));
    }

    /** Whether the member has had no fault of its own since the last {@link #heal}. */
    public boolean isHealthy(ClusterMember member) {
        return !faulty.contains(member);
    }

    private void injectEverywhere(Fault fault) {
        switch (fault.kind()) {
            case KILL -> cluster.killAll();
            case POWER_LOSS -> cluster.losePowerEverywhere();
            case RING -> cluster.ring();
            case LOSSY -> cluster.losePackets(fault.argument() / 10);
            default -> cluster.members().forEach(member -> inject(fault, member));
        }
    }

    private void inject(Fault fault, ClusterMember member) {
        switch (fault.kind()) {
            case MOVE_LEADER -> {
                cluster.moveLeader(member);
                return;
            }
            case KILL -> member.kill();
            case GRACEFUL_STOP -> member.stop();
            case PAUSE -> member.pause();
            case ISOLATE -> cluster.partition(member);
            case ISOLATE_INBOUND -> cluster.isolateInbound(member);
            case ISOLATE_OUTBOUND -> cluster.isolateOutbound(member);
            case UNPLUGGED -> cluster.unplug(member);
            case POWER_LOSS -> member.losePower();
            case CLOCK_JUMP -> {
                member.clockJump(Duration.ofSeconds(fault.argument()));
                if (isHealthy(member)) afterRestart.add(() -> member.clockJump(Duration.ZERO));
            }
            case SLOW_WAL -> {
                member.slowDisk(Duration.ofMillis(fault.argument()));
                beforeRestart.add(member::fastDisk);
            }
            case DISK_ERRORS -> {
                member.injectDiskErrors();
                beforeRestart.add(member::repairDisk);
            }
            case FLIPPED_BIT -> {
                member.kill();
                member.flipBitInWal();
                afterRestart.add(member::assertWalCorruptionRepaired);
            }
            case DISK_LOST -> {
                member.kill();
                member.wipe();
                afterRestart.add(member::awaitReplaced);
            }
            case MEMBER_REPLACED -> {
                cluster.killAndRemove(member);
                beforeRestart.add(() -> cluster.addAgain(member));
            }
            default -> throw new IllegalArgumentException("real processes cannot have the fault " + fault);
        }
        faulty.add(member);
    }

    /** Ends all faults, and returns once all members serve clients. */
    public void heal() {
        beforeRestart.forEach(Runnable::run);
        cluster.heal();
        afterRestart.forEach(Runnable::run);
        beforeRestart.clear();
        afterRestart.clear();
        faulty.clear();
    }
}
