package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.actd.actors.peer.PeerNetwork;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.identity.DiskIdentity;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.Ports;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A coarse clock, such as that of Windows, can show the same time to two members that start in one JVM. */
class SimultaneousStartTest {
    @Test
    void twoMembersStartAtTheSameInstant_drawDifferentIds(@TempDir Path dir) throws StartupException {
        long instant = System.nanoTime();
        assertNotEquals(diskIdAfterStart(dir.resolve("a"), instant), diskIdAfterStart(dir.resolve("b"), instant));
    }

    private static long diskIdAfterStart(Path dataDir, long nanos) throws StartupException {
        var flags = MemberFlags.of("m1", dataDir, "http://127.0.0.1:0", "http://127.0.0.1:" + Ports.free());
        var walDir = dataDir.resolve("wal");
        flags.put("wal-dir", walDir.toString());
        Node.start(NodeConfig.parse(flags), new Failpoints(), new FrozenHost(nanos))
                .stop();
        return DiskIdentity.read(new SystemDisk(), walDir).disk();
    }

    /** Its clock stands still until the member has built its network. */
    private static final class FrozenHost implements HostProcess, Clock {
        private final long startNanos;
        private volatile boolean isRunning;

        FrozenHost(long startNanos) {
            this.startNanos = startNanos;
        }

        @Override
        public Clock clock() {
            return this;
        }

        @Override
        public PeerNetwork network(PeerNetwork network) {
            isRunning = true;
            return network;
        }

        @Override
        public void onExit(NodeExit exit, String reason) {}

        @Override
        public long nanoTime() {
            return isRunning ? System.nanoTime() : startNanos;
        }

        @Override
        public long epochMillis() {
            return System.currentTimeMillis();
        }

        @Override
        public void schedule(Duration delay, Runnable task) {
            Clock.system().schedule(delay, task);
        }
    }
}
