package io.actd.node.server;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.actors.peer.PeerNetwork;
import io.actd.node.Actd;
import io.actd.node.config.NodeConfig;
import io.actd.persistence.environment.Failpoints;
import io.actd.testkit.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A failed start of an embedded member leaves no thread running and no file locked. */
class StartupFailureTest {
    private final Set<Thread> before = Thread.getAllStackTraces().keySet();
    private final Map<String, String> flags = new HashMap<>();

    @TempDir
    Path dir;

    @BeforeEach
    void configure() {
        flags.put("data-dir", dir.toString());
        flags.put("listen-client-urls", "http://127.0.0.1:0");
        flags.put("advertise-client-urls", "http://127.0.0.1:0");
        useFreePeerPort();
    }

    private void useFreePeerPort() {
        var peer = "http://127.0.0.1:" + Ports.free();
        flags.put("listen-peer-urls", peer);
        flags.put("initial-advertise-peer-urls", peer);
        flags.put("initial-cluster", "default=" + peer);
    }

    @AfterEach
    void noThreadIsLeft() throws InterruptedException {
        for (var thread : Thread.getAllStackTraces().keySet()) {
            boolean ours = !thread.isDaemon() || thread.getName().startsWith("actd");
            if (before.contains(thread) || !ours) continue;
            thread.join(Duration.ofSeconds(30));
            assertFalse(thread.isAlive(), "still running: " + thread);
        }
    }

    private void start(HostProcess host) throws StartupException {
        Node.start(NodeConfig.parse(flags), new Failpoints(), host).stop();
    }

    /** Pekko loads the first class when the system has only a scheduler, and the second when it has actors. */
    @ParameterizedTest
    @ValueSource(
            strings = {"org.apache.pekko.actor.LocalActorRefProvider", "org.apache.pekko.stream.SystemMaterializer$"})
    void linkageErrorWhileTheActorSystemIsCreated_isThrown(String missing) {
        var broken = new ClassLoader(getClass().getClassLoader()) {
            @Override
            protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
                if (name.equals(missing)) throw new NoClassDefFoundError(name);
                return super.loadClass(name, resolve);
            }
        };
        assertThrows(
                NoClassDefFoundError.class,
                () -> start(new HostProcess() {
                    @Override
                    public Optional<ClassLoader> classLoader() {
                        return Optional.of(broken);
                    }

                    @Override
                    public void onExit(NodeExit exit, String reason) {}
                }));
    }

    @Test
    void linkageErrorInAnActor_releasesTheFiles() throws Exception {
        assertThrows(
                StartupException.class,
                () -> start(new HostProcess() {
                    @Override
                    public PeerNetwork network(PeerNetwork network) {
                        return (guardian, self, listener) -> {
                            throw new NoSuchMethodError("of a library");
                        };
                    }

                    @Override
                    public void onExit(NodeExit exit, String reason) {}
                }));
        Actd.start(flags).close();
    }

    @Test
    void clientPortIsTakenDuringTheStart_releasesTheFiles() throws Exception {
        flags.put("listen-client-urls", flags.get("listen-peer-urls"));
        var failure = assertThrows(StartupException.class, () -> Actd.start(flags));
        assertTrue(failure.getMessage().contains("in use"), failure.getMessage());
        flags.put("listen-client-urls", "http://127.0.0.1:0");
        Actd.start(flags).close();
    }

    @Test
    void storeCannotBeOpened_releasesTheLog() throws Exception {
        flags.put("backend", "rocksdb");
        Actd.start(flags).close();
        flags.put("backend", "leveldb");
        assertThrows(StartupException.class, () -> Actd.start(flags));
        flags.put("backend", "rocksdb");
        Actd.start(flags).close();
    }

    @Test
    void corruptWal_failsStartup() throws Exception {
        Actd.start(flags).close();
        try (var segments = Files.newDirectoryStream(dir.resolve("member/wal"), "*.wal")) {
            for (var segment : segments) Files.writeString(segment, "not a log");
        }
        assertThrows(StartupException.class, () -> Actd.start(flags));
    }

    @Test
    void dataDirInUseInThisProcess_isRejected() throws Exception {
        try (var first = Actd.start(flags)) {
            useFreePeerPort();
            var failure = assertThrows(StartupException.class, () -> Actd.start(flags));
            assertTrue(
                    failure.getMessage().endsWith("is locked by another member in this process"), failure.getMessage());
        }
    }
}
