package io.actd.bench;

import com.google.common.util.concurrent.Uninterruptibles;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.testkit.ExternalMember;
import io.actd.testkit.fault.Fault;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

/**
 * Injects a fault into one member, in the same way for actd and etcd. It is no {@link io.actd.testkit.fault.Cluster},
 * which waits for the effect and for the recovery: the benchmark measures both, and a member may not recover.
 */
record FaultInjector(FaultCluster cluster, int member, Fault fault) {
    private static final String THROTTLE = "while kill -STOP $0; do sleep $1; kill -CONT $0; sleep $2; done";
    private static final Pattern DAMAGE_IN_LOG = Pattern.compile("(?i)corrupt|damage");
    private static final int BLOCK_BYTES = 4096;
    private static final int MILLIS_BETWEEN_OUTAGES = 1000;

    /** A fault that lasts until it is closed. Just before that, {@code isEffective} says whether it has worked. */
    record Injected(Callable<Boolean> isEffective, Closeable heal) implements Closeable {
        @Override
        public void close() throws IOException {
            heal.close();
        }
    }

    /** Defragments the store where unused space in its files would absorb the fault. */
    void prepare() {
        if (fault.kind() != Fault.Kind.DISK_FULL && fault.kind() != Fault.Kind.STORE_DAMAGED) return;
        cluster.compact();
        ServerUnderTest.call(
                cluster.port(member), MaintenanceGrpc.getDefragmentMethod(), DefragmentRequest.getDefaultInstance());
    }

    Injected inject() throws IOException {
        var process = cluster.server.process(member);
        return switch (fault.kind()) {
            case PAUSE -> {
                process.pause();
                yield new Injected(process::isPaused, process::resume);
            }
            case ISOLATE -> cutOff();
            case ISOLATE_INBOUND -> dropData(FaultCluster.Direction.INBOUND);
            case ISOLATE_OUTBOUND -> dropData(FaultCluster.Direction.OUTBOUND);
            case FLAPPING -> flap();
            case SLOW_CPU -> throttle(process);
            case DISK_HANGS -> freezeDisk();
            case DISK_FULL -> fillDisk();
            case GRACEFUL_STOP -> signal(process, "TERM");
            case KILL -> signal(process, "KILL");
            case STORE_DAMAGED -> damageStore(process);
            default -> throw new IllegalArgumentException("the benchmark cannot have " + fault.kind());
        };
    }

    private static Injected signal(ExternalMember process, String name) {
        process.signal(name);
        return new Injected(() -> !process.isAlive(), () -> {});
    }

    private Injected cutOff() throws IOException {
        return new Injected(() -> cluster.status(member).getLeader() == 0, cluster.cutOff(member));
    }

    private Injected dropData(FaultCluster.Direction direction) throws IOException {
        return new Injected(cluster::hasDroppedPackets, cluster.dropData(member, direction));
    }

    /** Closing the scheduler waits for the end of a running outage. */
    private Injected flap() {
        var scheduler = Executors.newSingleThreadScheduledExecutor();
        int periodMillis = fault.argument() + MILLIS_BETWEEN_OUTAGES;
        var outages = scheduler.scheduleAtFixedRate(this::cutOffBriefly, 0, periodMillis, TimeUnit.MILLISECONDS);
        return new Injected(() -> !outages.isDone() && cluster.hasDroppedPackets(), scheduler::close);
    }

    private void cutOffBriefly() {
        try {
            var partition = cluster.cutOff(member);
            Uninterruptibles.sleepUninterruptibly(Duration.ofMillis(fault.argument()));
            partition.close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Injected throttle(ExternalMember process) throws IOException {
        int runningMillis = fault.argument() / 10;
        int stoppedMillis = fault.argument() - runningMillis;
        var throttle = Commands.start("sh", "-c", THROTTLE, process.pid(), stoppedMillis / 1e3, runningMillis / 1e3);
        return new Injected(throttle::isAlive, () -> {
            throttle.destroyForcibly().onExit().join();
            process.resume();
        });
    }

    private Injected freezeDisk() throws IOException {
        var directory = cluster.dataDir(member);
        Commands.run("fsfreeze", "--freeze", directory);
        var write = Commands.start("touch", directory);
        return new Injected(write::isAlive, () -> Commands.run("fsfreeze", "--unfreeze", directory));
    }

    private Injected fillDisk() throws IOException {
        var file = cluster.dataDir(member).resolve("filler");
        // fallocate fails, but keeps the blocks that it got.
        Commands.start("fallocate", "--length=4G", file).onExit().join();
        boolean full = Files.getFileStore(file).getUsableSpace() <= 16 * BLOCK_BYTES;
        return new Injected(() -> full, () -> Files.delete(file));
    }

    /** A request for the hash makes the member read its whole store. */
    private Injected damageStore(ExternalMember process) throws IOException {
        int earlierLines = process.log().all().size();
        try (var files = Files.walk(cluster.dataDir(member).resolve("member/snap"))) {
            for (var file : files.filter(Files::isRegularFile).toList()) zeroEverySecondBlock(file);
        }
        var hash = CompletableFuture.runAsync(
                () -> cluster.call(member, MaintenanceGrpc.getHashKVMethod(), HashKVRequest.getDefaultInstance()),
                Thread::startVirtualThread);
        return new Injected(
                () -> hash.isCompletedExceptionally()
                        || !process.isAlive()
                        || process.log().all().stream().skip(earlierLines).anyMatch(DAMAGE_IN_LOG.asPredicate()),
                () -> {});
    }

    private static void zeroEverySecondBlock(Path file) throws IOException {
        try (var channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            long size = channel.size();
            for (long offset = 0; offset < size; offset += 2 * BLOCK_BYTES) {
                channel.write(ByteBuffer.allocate((int) Math.min(BLOCK_BYTES, size - offset)), offset);
            }
        }
    }
}
