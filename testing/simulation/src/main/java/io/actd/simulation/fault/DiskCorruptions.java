package io.actd.simulation.fault;

import io.actd.simulation.check.StabilityTracker;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.cluster.Host.ExitCause;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Flips bits on disks, one at a time, and acts as the operator when the member then fails to start: it replaces the
 * member if the cluster has enough other members, or restores the files. {@link DamagedStores} injects the damage that
 * peers can repair.
 */
public final class DiskCorruptions {
    private static final long MAX_REPAIR_NANOS = 2_000_000_000L;

    private enum Stage {
        /** The corruption has not been noticed yet. */
        CORRUPT,
        /** The operator is repairing it. */
        REPAIRING,
        /** The files are restored. */
        REPAIRED
    }

    /** One flipped bit, and how to repair it. */
    private static final class Corruption {
        final Host host;
        final boolean replace;
        final boolean asLearner;
        final Runnable onStartRejected;
        Stage stage = Stage.CORRUPT;

        Corruption(Host host, boolean replace, boolean asLearner, Runnable onStartRejected) {
            this.host = host;
            this.replace = replace;
            this.asLearner = asLearner;
            this.onStartRejected = onStartRejected;
        }
    }

    private final List<Host> hosts;
    private final MemberChanges changes;
    private final StabilityTracker stability;
    private final SplittableRandom random;
    private final VirtualProcess process;
    private final Consumer<Host> onUnrecoverable;
    private @Nullable Corruption last;

    /**
     * Creates the injector.
     *
     * @param onUnrecoverable receives a host whose member fails to start even with restored files
     */
    public DiskCorruptions(
            List<Host> hosts,
            MemberChanges changes,
            RunQueue queue,
            SplittableRandom random,
            StabilityTracker stability,
            Consumer<Host> onUnrecoverable) {
        this.hosts = hosts;
        this.changes = changes;
        this.stability = stability;
        this.random = random;
        this.process = new VirtualProcess("fix", queue, 1);
        this.onUnrecoverable = onUnrecoverable;
    }

    /** Returns whether no disk is corrupt. */
    public boolean isIdle() {
        return hosts.stream()
                .noneMatch(host -> host.disk().isCorrupt() || host.disk().hasDamagedStore());
    }

    /** Returns whether the operator is repairing this host's files; the host must not be started meanwhile. */
    public boolean isRepairing(Host host) {
        var corruption = last;
        return corruption != null
                && corruption.host == host
                && corruption.stage == Stage.REPAIRING
                && host.disk().isCorrupt();
    }

    /**
     * Stops the member and flips a bit in its files.
     *
     * @param replace whether to replace the member if the cluster has enough other members
     * @param asLearner whether the new member joins as a learner first
     * @param onStartRejected runs when the member has failed to start
     */
    void flip(Host host, ExitCause cause, boolean replace, boolean asLearner, Runnable onStartRejected) {
        boolean busy = !isIdle() || !changes.isIdle() || hosts.stream().anyMatch(Host::hasLostState);
        if (busy || !host.isInService()) return;
        // Without a WAL, a corrupt identity counts as a lost disk, which two voters do not tolerate.
        if (host.isJoining() && hosts.stream().filter(Host::isInService).count() == 2) return;
        boolean alone = hosts.stream().filter(Host::isInService).count() == 1;
        host.stop(cause);
        if (host.disk().flipBit(alone)) last = new Corruption(host, replace, asLearner, onStartRejected);
    }

    /** Starts the repair of a member that failed to start with corrupt files. */
    public void onStartRejected(Host host) {
        var corruption = last;
        if (corruption == null || corruption.host != host) {
            throw new IllegalStateException(host.name() + " is not corrupt");
        }
        if (corruption.stage == Stage.REPAIRING) return; // the end of another fault has started the host
        if (corruption.stage == Stage.REPAIRED) {
            onUnrecoverable.accept(host);
            return;
        }
        corruption.onStartRejected.run();
        corruption.stage = Stage.REPAIRING;
        stability.onFaultStarted();
        boolean replaceable = hosts.stream().filter(Host::isInService).count() >= 3
                && hosts.stream().noneMatch(DiskCorruptions::knowsTooFewVoters)
                && hosts.stream().noneMatch(other -> other != host && other.isJoining());
        if (replaceable && corruption.replace) {
            changes.replaceCorrupt(host, corruption.asLearner, stability::onFaultEnded);
        } else {
            process.after(random.nextLong(MAX_REPAIR_NANOS), "repair", () -> repair(corruption));
        }
    }

    /**
     * A member whose identity was corrupted during its first start rejoins as a learner, and cannot yet make up for a
     * voter.
     */
    private static boolean knowsTooFewVoters(Host host) {
        var description = host.describe(host.memberId());
        return description.getReady()
                && description.getMembersList().stream()
                                .filter(member -> !member.getIsLearner())
                                .count()
                        < 3;
    }

    private void repair(Corruption corruption) {
        corruption.host.stop(ExitCause.KILLED);
        corruption.host.disk().flipBack();
        corruption.stage = Stage.REPAIRED;
        stability.onFaultEnded();
        corruption.host.start();
    }
}
