package io.actd.multijvm.cluster;

import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.load.ServerEndpoint;
import io.actd.multijvm.server.ServerConfig;
import io.actd.multijvm.server.ServerProcess;
import io.actd.multijvm.server.ServerUnderTest;
import io.actd.multijvm.server.Servers;
import io.actd.multijvm.wal.WalFile;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.StatusResponse;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.ClusterStatusResponse;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.testkit.Ports;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A member of the cluster: a process that tests can kill, pause, restart and wipe. */
public final class ClusterMember implements ServerEndpoint {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(2);
    private static final Pattern NO_SPACE = Pattern.compile("No space left on device");

    private static final Pattern DOWNGRADE =
            Pattern.compile("invalid downgrade; server version is lower than determined cluster version");

    private static final Pattern DISK_ERROR = Pattern.compile("Input/output error");

    private final Servers servers;
    private final FaultCounters faults;
    private final ExpectedExits exits = new ExpectedExits();
    private final @Nullable FakeTime clock;
    private final @Nullable PowerLossDisk disk;
    private volatile ServerProcess process;
    private boolean paused;
    private int wiped;
    private long id;

    /**
     * @param clock the member's fake wall clock; null for the host's
     * @param disk the member's power-loss disk; null for the host's disk
     */
    ClusterMember(
            Servers servers,
            ServerConfig config,
            FaultCounters faults,
            @Nullable FakeTime clock,
            @Nullable PowerLossDisk disk) {
        this.servers = servers;
        this.faults = faults;
        this.clock = clock;
        this.disk = disk;
        this.process = servers.launch(clock == null ? config : config.withEnvironment(clock.environment()));
    }

    /** The name of the member: {@code m1} and so on. */
    public String name() {
        return process.config().name();
    }

    /** Kills the member. Fails if it had already exited. */
    public void kill() {
        exits.expectExit(process);
        exits.assertExitStatus(process, process.kill9(), ServerProcess.KILLED);
        paused = false;
        faults.record(FaultCounters.Kind.KILL);
    }

    /** Cuts the member's power: its process dies, and its disk loses all data that was not synced. */
    public void losePower() {
        cutPower();
        killAfterPowerLoss();
        faults.record(FaultCounters.Kind.POWER_LOST);
    }

    void cutPower() {
        exits.expectExit(process);
        disk().cutPower();
    }

    /** Kills the process after the power cut, and makes the disk usable again. */
    void killAfterPowerLoss() {
        process.kill9();
        paused = false;
        disk().remount();
    }

    /** Makes every write and sync of the disk fail. The member must exit and log the reason. */
    public void injectDiskErrors() {
        cutPower();
        awaitExitLogging(DISK_ERROR);
        faults.record(FaultCounters.Kind.DISK_ERRORS);
    }

    /** Undoes {@link #injectDiskErrors}. */
    public void repairDisk() {
        disk().remount();
    }

    private PowerLossDisk disk() {
        if (disk == null) {
            throw new IllegalStateException("not started on power-loss disks");
        }
        return disk;
    }

    /** Stops the member with SIGTERM, and returns once it has exited. */
    public void stop() {
        beginStop();
        awaitStopped();
    }

    void beginStop() {
        exits.expectExit(process);
        process.signal("TERM");
    }

    void awaitStopped() {
        exits.assertExitStatus(
                process, process.awaitExit(), process.config().target().terminatedStatus());
        faults.record(FaultCounters.Kind.STOP);
    }

    /** Pauses the process; the member does not notice. */
    public void pause() {
        process.pause();
        paused = true;
        faults.record(FaultCounters.Kind.PAUSE);
    }

    /** Resumes a paused process. */
    public void resume() {
        process.resume();
        paused = false;
    }

    /** Restarts the member so that {@link #slowDisk} can make every sync take this long. */
    public void restartWithSyncDelay(Duration sync) {
        stop();
        launch(config().withEnvironment(slowness().environment(sync)));
        awaitReady();
    }

    /** Makes the disk slow, and returns once a slow sync has been observed. */
    public void slowDisk() {
        slowness().begin(process);
        faults.record(FaultCounters.Kind.DISK_SLOW);
    }

    /** Undoes {@link #slowDisk}. */
    public void fastDisk() {
        slowness().end();
    }

    private SlowDisk slowness() {
        return new SlowDisk(config().dataDir().resolveSibling("slow"));
    }

    /** Flips a bit in the middle of the WAL. The member must be down. */
    public void flipBitInWal() {
        WalFile wal = WalFile.newest(config().walDir());
        WalFile.Record middle = wal.records().get(wal.records().size() / 2);
        WalFile.flip(wal.path(), (middle.begin() + middle.end()) / 2, 0);
    }

    /** Restarts the member. It must log where its WAL is corrupt, and become a voter again. */
    public void restartAndAssertWalCorruptionRepaired() {
        restart();
        awaitVote();
        if (!WalFile.LOCATION.matcher(process.log().tail(Integer.MAX_VALUE)).find()) {
            throw new AssertionError(this + " did not log the corrupt WAL offset:\n"
                    + process.log().tail(50));
        }
        faults.record(FaultCounters.Kind.WAL_CORRUPTED);
    }

    /** Starts the member, which must exit and log that its disk is full. */
    public void assertStartFailsOnFullDisk() {
        process.relaunch();
        awaitExitLogging(NO_SPACE);
    }

    /** Waits until the member exits; it must log that its disk is full. */
    public void awaitExitOnFullDisk() {
        exits.allowExit();
        awaitExitLogging(NO_SPACE);
        faults.record(FaultCounters.Kind.DISK_FULL);
    }

    private void awaitExitLogging(Pattern reason) {
        int status = process.awaitExit();
        if (status != 1
                || !reason.matcher(process.log().tail(Integer.MAX_VALUE)).find()) {
            throw new AssertionError(this + " exited with " + status + " and logged:\n"
                    + process.log().tail(50));
        }
    }

    /** Offsets the member's wall clock by this much, and returns once its responses show that. */
    public void clockJump(Duration by) {
        if (clock == null) {
            throw new IllegalStateException("not started with a clock of its own");
        }
        clock.jump(by);
        Await.pollSlowly(this + " reports the shifted time", TIMEOUT, () -> ScrapedMetrics.date(process)
                .filter(date ->
                        Duration.between(Instant.now().plus(by), date).abs().compareTo(Duration.ofMinutes(1)) < 0));
        faults.record(FaultCounters.Kind.CLOCK_JUMP);
    }

    /** The last log lines if the member exited unexpectedly; empty if it did not, and on every later call. */
    Optional<String> unexpectedExit() {
        return exits.unexpected(process);
    }

    /** Restarts the stopped member, and returns once it serves. */
    public void restart() {
        launch();
        awaitReady();
    }

    /** Restarts the stopped member with another build on the same data, and returns once it serves. */
    public void restartAs(ServerUnderTest build) {
        launch(config().as(build));
        awaitReady();
    }

    /**
     * Starts the member with the previous build, which must exit because the cluster has a newer version. Then restores
     * the current build.
     */
    public void assertDowngradeRejected() {
        ServerUnderTest present = config().target();
        launch(config().as(ServerUnderTest.PREVIOUS_ACTD));
        exits.allowExit();
        // The previous build has no AOT cache, so its startup may take longer than the timeout for an exit.
        if (process.awaitReadyOrExit()) throw new AssertionError(this + " serves on the data of a later version");
        awaitExitLogging(DOWNGRADE);
        restartAs(present);
    }

    /** Restarts the stopped member without waiting. */
    public void launch() {
        exits.expectRunning(process);
        process.relaunch();
    }

    /** Waits until the member serves clients. */
    public void awaitReady() {
        process.awaitReady();
    }

    /** Waits until the process listens for peers, which it does before it is a member. */
    void awaitPeerPort() {
        Await.pollSlowly(this + " listens for peers", TIMEOUT.multipliedBy(3), () -> {
            exits.expectRunning(process);
            return Optional.of(config().peerPort()).filter(Ports::isOpen);
        });
    }

    /** Deletes all data of the member, which must be down. */
    public void wipe() {
        if (process.isAlive()) {
            throw new IllegalStateException(name() + " still runs");
        }
        Servers.delete(process.config().dataDir());
        wiped++;
        id = 0;
        faults.record(FaultCounters.Kind.WIPE);
    }

    /** Kills the member, gives it an empty disk, starts it with its unchanged command line, and waits until it votes. */
    public void loseDisk() {
        kill();
        wipe();
        launch();
        awaitReplaced();
    }

    /** Waits until the member, which was wiped and started, serves clients and votes. */
    public void awaitReplaced() {
        awaitReady();
        awaitVote();
        faults.record(FaultCounters.Kind.DISK_LOST);
    }

    private void awaitVote() {
        Await.pollSlowly(this + " votes", TIMEOUT, () -> status().filter(
                        status -> !status.getIsLearner() && status.getLeader() != 0));
    }

    /** Starts the member with other settings, as a new member of an existing cluster. */
    void launch(ServerConfig config) {
        exits.expectRunning(process);
        process.close();
        process = servers.launch(config);
        id = 0;
    }

    ServerConfig config() {
        return process.config();
    }

    /** The process itself, for anything this class has no method for. */
    public ServerProcess process() {
        return process;
    }

    /** Whether the process runs, paused or not. */
    public boolean isAlive() {
        return process.isAlive();
    }

    /** Whether the process is paused. */
    public boolean isPaused() {
        return paused;
    }

    /** The member's status, if it responds in time. */
    public Optional<StatusResponse> status() {
        if (!isAlive() || paused) {
            return Optional.empty();
        }
        try (EtcdClient client = connect()) {
            StatusResponse status = client.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance());
            id = status.getHeader().getMemberId();
            return Optional.of(status);
        } catch (StatusRuntimeException notNow) {
            return Optional.empty();
        }
    }

    /** The status of all members as this one sees it, if it responds in time. */
    Optional<ClusterStatusResponse> clusterStatus() {
        try (EtcdClient client = connect()) {
            return Optional.of(
                    client.call(ExtensionGrpc.getClusterStatusMethod(), ClusterStatusRequest.getDefaultInstance()));
        } catch (StatusRuntimeException notNow) {
            return Optional.empty();
        }
    }

    /** The member's ID, as soon as it responds. */
    public long id() {
        if (id == 0) {
            Await.pollSlowly(name() + " reports its ID", TIMEOUT, this::status);
        }
        return id;
    }

    /** The value of a key, if a linearizable read succeeds in time. */
    public Optional<String> read(String key) {
        return read(key, false);
    }

    /** Whether the member's local store has this value for the key. */
    public boolean holds(String key, String value) {
        return isAlive() && read(key, true).equals(Optional.of(value));
    }

    private Optional<String> read(String key, boolean serializable) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setSerializable(serializable)
                .build();
        try (EtcdClient client = connect()) {
            return client.call(KVGrpc.getRangeMethod(), request).getKvsList().stream()
                    .map(keyValue -> keyValue.getValue().toStringUtf8())
                    .findFirst();
        } catch (StatusRuntimeException notNow) {
            return Optional.empty();
        }
    }

    /** Puts a key. */
    public void put(String key, String value) {
        PutRequest request = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFromUtf8(value))
                .build();
        try (EtcdClient client = connect()) {
            client.call(KVGrpc.getPutMethod(), request);
        }
    }

    boolean hasId(long memberId) {
        return id == memberId;
    }

    /** The hash of the member's history up to a revision; empty if it has not applied that revision yet. */
    OptionalInt hash(long revision) {
        try (EtcdClient client = connect()) {
            HashKVRequest request =
                    HashKVRequest.newBuilder().setRevision(revision).build();
            return OptionalInt.of(
                    client.call(MaintenanceGrpc.getHashKVMethod(), request).getHash());
        } catch (StatusRuntimeException notYet) {
            return OptionalInt.empty();
        }
    }

    @Override
    public EtcdClient connect() {
        return EtcdClient.connect(config().clientUrl(), CALL_TIMEOUT);
    }

    @Override
    public String identity() {
        return name() + (wiped == 0 ? "" : ", wiped " + wiped);
    }

    @Override
    public String toString() {
        return name();
    }
}
