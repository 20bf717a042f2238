package io.actd.multijvm.cluster;

import static java.util.Objects.requireNonNull;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.cluster.FaultCounters.Kind;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.multijvm.wal.WalFile;
import io.actd.persistence.testkit.FailpointSchedule;
import io.actd.testkit.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A member of a {@link FaultCluster}. It counts the faults that a test injects, and must not exit for any other reason.
 */
public final class ClusterMember extends ServerProcess {
    private static final Pattern NO_SPACE = Pattern.compile("No space left on device");
    private static final Pattern READY = Pattern.compile("serving client traffic");
    private static final Pattern DISK_ERROR = Pattern.compile("Input/output error");

    /** The devices that a member has instead of the host's. Each is null unless the test has asked for it. */
    record Devices(
            @Nullable FakeTime clock,
            @Nullable SmallDisk smallDisk,
            @Nullable PowerLossDisk powerLossDisk,
            @Nullable SlowDisk slowDisk) {}

    /** A member logs this when it starts from a checkpoint. */
    public static final String CHECKPOINT_LOADED = "loaded the key index from its checkpoint";

    /** A member logs this when it continues to receive a snapshot. */
    public static final String TRANSFER_RESUMED = "resuming an interrupted snapshot transfer";

    private final FaultCounters faults;
    private final Devices devices;
    private volatile boolean exitExpected;
    private volatile int wiped;

    ClusterMember(ServerConfig config, Path logFile, FaultCounters faults, Devices devices) {
        super(config, logFile);
        this.faults = faults;
        this.devices = devices;
    }

    /**
     * Identifies the member and its data. It changes when a test wipes the data, because the member may then serve
     * older state.
     */
    public String identity() {
        return name() + (wiped == 0 ? "" : ", wiped " + wiped);
    }

    /** Starts the member again without waiting. Fails if it has exited although the test did not make it. */
    @Override
    public void relaunch() {
        assertTrue(exitExpected, this::describeExit);
        exitExpected = false;
        super.relaunch();
    }

    /** Whether the process runs, and has completed its start. */
    boolean hasStarted() {
        return isAlive() && hasLogged(READY);
    }

    private void expectExit() {
        assertTrue(isAlive(), this::describeExit);
        exitExpected = true;
    }

    private void awaitExitLogging(Pattern reason) {
        exitExpected = true;
        assertEquals(1, awaitExit(), this::describeExit);
        assertTrue(hasLogged(reason), this::describeExit);
    }

    private boolean hasLogged(Pattern pattern) {
        return log().find(pattern.asPredicate()).isPresent();
    }

    private String describeExit() {
        return this + " exited unexpectedly with status " + awaitExit() + ":\n" + log().tail(30);
    }

    /** Kills the member. Fails if it had already exited. */
    public void kill() {
        expectExit();
        assertEquals(KILLED, kill9(), this::describeExit);
        faults.record(Kind.KILL);
    }

    /** Starts the member at a new peer port, without waiting. The flags of its peers keep the old one. */
    public void relaunchAtNewAddress() {
        var old = config().address();
        int port = Ports.free();
        relaunch(config().at(new ServerConfig.Address(old.host(), old.clientPort(), port, port, old.tls())));
        faults.record(Kind.ADDRESS_CHANGED);
    }

    /**
     * Starts the member, kills it after this many steps of saving its key index, and starts it again without waiting.
     */
    public void relaunchAndKillInCheckpoint(int steps) {
        relaunchAndKillAt("checkpoint-after-chunks", steps);
        faults.record(Kind.KILL_IN_CHECKPOINT);
    }

    /**
     * Starts the member, kills it after it has stored this many batches of a snapshot, and starts it again without
     * waiting.
     */
    public void relaunchAndKillInTransfer(int batches) {
        relaunchAndKillAt("copy-after-batch", batches);
        faults.record(Kind.KILL_IN_TRANSFER);
    }

    private void relaunchAndKillAt(String failpoint, int hit) {
        var usual = config();
        relaunch(usual.withEnvironment(FailpointSchedule.environment(failpoint + "=halt(" + hit + ")")));
        exitExpected = true;
        assertEquals(KILLED, awaitExit(), this::describeExit);
        faults.record(Kind.KILL);
        relaunch(usual);
    }

    /** Stops the member with SIGTERM, and returns once it has exited. */
    public void stop() {
        beginStop();
        awaitStopped();
    }

    void beginStop() {
        expectExit();
        signal("TERM");
    }

    void awaitStopped() {
        assertEquals(config().target().terminatedStatus(), awaitExit(), this::describeExit);
        faults.record(Kind.STOP);
    }

    @Override
    public void pause() {
        super.pause();
        faults.record(Kind.PAUSE);
    }

    /** Cuts the member's power: its process dies, and its disk loses all data that was not synced. */
    public void losePower() {
        cutPower();
        killAfterPowerLoss();
        faults.record(Kind.POWER_LOST);
    }

    void cutPower() {
        expectExit();
        requireNonNull(devices.powerLossDisk()).cutPower();
    }

    void killAfterPowerLoss() {
        kill9();
        repairDisk();
    }

    /** Makes every write and sync of the disk fail. The member must exit and log the reason. */
    public void injectDiskErrors() {
        cutPower();
        awaitExitLogging(DISK_ERROR);
        faults.record(Kind.DISK_ERRORS);
    }

    /** Undoes {@link #injectDiskErrors}. */
    public void repairDisk() {
        requireNonNull(devices.powerLossDisk()).remount();
    }

    /** Fills the member's small disk so that only this much space is left. */
    public void fillDisk(int mebibytesLeft) {
        requireNonNull(devices.smallDisk()).fill(mebibytesLeft);
    }

    /** Undoes {@link #fillDisk}. */
    public void freeDisk() {
        requireNonNull(devices.smallDisk()).free();
    }

    /** Starts the member, which must exit and log that its disk is full. */
    public void assertStartFailsOnFullDisk() {
        relaunch();
        awaitExitLogging(NO_SPACE);
    }

    /** Waits until the member exits. It must log that its disk is full. */
    public void awaitExitOnFullDisk() {
        awaitExitLogging(NO_SPACE);
        faults.record(Kind.DISK_FULL);
    }

    /**
     * Makes the disk slow, and returns once a slow sync has been observed.
     *
     * @param delay that of {@link FaultCluster#withSyncDelay}, because a running process cannot get another
     */
    public void slowDisk(Duration delay) {
        var disk = requireNonNull(devices.slowDisk());
        assertEquals(disk.delay(), delay, "the delay with which " + this + " was started");
        disk.begin(this);
        faults.record(Kind.DISK_SLOW);
    }

    /** Undoes {@link #slowDisk}. */
    public void fastDisk() {
        requireNonNull(devices.slowDisk()).end();
    }

    /** Flips a bit in the middle of the WAL. The member must be down. */
    public void flipBitInWal() {
        WalFile wal = WalFile.newest(config().walDir());
        WalFile.Record middle = wal.records().get(wal.records().size() / 2);
        WalFile.flip(wal.path(), (middle.begin() + middle.end()) / 2, 0);
    }

    /** Waits until the restarted member votes again. It must have logged where its WAL is corrupt. */
    public void assertWalCorruptionRepaired() {
        awaitVote();
        assertTrue(hasLogged(WalFile.LOCATION), () -> log().tail(50));
        faults.record(Kind.WAL_CORRUPTED);
    }

    /** Deletes all data of the member, which must be down. */
    public void wipe() {
        assertFalse(isAlive(), this + " still runs");
        Servers.delete(config().dataDir());
        wiped++;
        faults.record(Kind.WIPE);
    }

    /**
     * Kills the member, gives it an empty disk, starts it with its unchanged command line, and waits until it votes.
     */
    public void loseDisk() {
        kill();
        wipe();
        relaunch();
        awaitReplaced();
    }

    /** Waits until the member, which was wiped and started, serves clients and votes. */
    public void awaitReplaced() {
        awaitReady();
        awaitVote();
        faults.record(Kind.DISK_LOST);
    }

    private void awaitVote() {
        Await.pollSlowly(
                this + " votes", () -> status().filter(status -> !status.getIsLearner() && status.getLeader() != 0));
    }

    /** Offsets the member's wall clock by this much, and returns once its responses show that. */
    public void clockJump(Duration by) {
        requireNonNull(devices.clock()).jump(by);
        Await.pollSlowly(this + " reports the shifted time", () -> ScrapedMetrics.date(this)
                .filter(date ->
                        Duration.between(Instant.now().plus(by), date).abs().toMinutes() < 1));
        faults.record(Kind.CLOCK_JUMP);
    }

    /** Restarts the stopped member with another build on the same data, and returns once it serves. */
    public void restartAs(ServerUnderTest build) {
        relaunch(config().as(build));
        awaitReady();
    }
}
