package io.actd.bench;

import io.actd.testkit.ExternalMember;
import io.actd.testkit.Polling;
import io.actd.testkit.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/** Three ZooKeeper servers from the benchmark's class path. {@code RESULTS.md} explains their settings. */
final class ZooKeeperCluster implements Cluster, AutoCloseable {
    static final String NAME = "zookeeper";

    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);
    private static final int SESSION_TIMEOUT_MILLIS = 30_000;
    private static final String SETTINGS = """
            tickTime=200
            syncLimit=5
            initLimit=100
            maxSessionTimeout=40000
            admin.enableServer=false
            clientPortAddress=127.0.0.1
            """;

    private final int[] ports = Ports.free(SIZE);
    private final List<ExternalMember> processes = new ArrayList<>();

    /** Starts the servers, and waits until all serve. */
    ZooKeeperCluster(Path workDir) throws IOException {
        var servers = IntStream.rangeClosed(1, SIZE)
                .mapToObj(id -> "server." + id + "=127.0.0.1:" + Ports.free() + ":" + Ports.free() + "\n")
                .collect(Collectors.joining());
        for (int member = 0; member < SIZE; member++) {
            var directory = Files.createTempDirectory(workDir, NAME);
            Files.writeString(directory.resolve("myid"), String.valueOf(member + 1));
            var config = Files.writeString(
                    directory.resolve("zoo.cfg"),
                    SETTINGS + servers + "clientPort=" + ports[member] + "\ndataDir=" + directory);
            var command = List.of(
                    System.getProperty("java.home") + "/bin/java",
                    "-Xmx1000m", // as in zkServer.sh
                    "-cp",
                    System.getProperty("java.class.path"),
                    "org.apache.zookeeper.server.quorum.QuorumPeerMain",
                    config.toString());
            processes.add(new ExternalMember(command, Map.of(), workDir.resolve(NAME + ports[member] + ".log")));
        }
        IntStream.range(0, SIZE).forEach(this::awaitServing);
    }

    @Override
    public String name() {
        return NAME;
    }

    @Override
    public ExternalMember process(int member) {
        return processes.get(member);
    }

    @Override
    public int leader() {
        return Polling.await(NAME + " has a leader", START_TIMEOUT, POLL_INTERVAL, () -> IntStream.range(0, SIZE)
                .boxed()
                .filter(member -> status(member, "Mode").equals("leader"))
                .findFirst());
    }

    @Override
    public long term(int member) {
        return Long.decode(status(member, "Zxid")) >>> 32;
    }

    @Override
    public void awaitServing(int member) {
        status(member, "Mode");
    }

    /** Waits until the server serves, and returns one field of its response to {@code srvr}. */
    private String status(int member, String field) {
        return Polling.await(NAME + " serves", START_TIMEOUT, POLL_INTERVAL, () -> {
            try (var socket = new Socket(InetAddress.getLoopbackAddress(), ports[member])) {
                socket.setSoTimeout(1000);
                socket.getOutputStream().write("srvr".getBytes(StandardCharsets.UTF_8));
                return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8)
                        .lines()
                        .filter(line -> line.startsWith(field + ": "))
                        .map(line -> line.substring(field.length() + 2))
                        .findFirst();
            } catch (IOException notYet) {
                return Optional.empty();
            }
        });
    }

    @Override
    public Client connect(int member) {
        return new ReconnectingClient(member);
    }

    @Override
    public void close() {
        processes.forEach(ExternalMember::close);
    }

    /** Replaces a session that has lost its connection, because the library would wait for up to 2 s before it reconnects. */
    private final class ReconnectingClient implements Client {
        private final int member;
        private final ReentrantLock lock = new ReentrantLock();
        private @Nullable ZooKeeper session;
        private CompletableFuture<Boolean> disconnected = CompletableFuture.completedFuture(true);

        ReconnectingClient(int member) {
            this.member = member;
        }

        @Override
        public void write(byte[] value) throws Exception {
            var code = new CompletableFuture<Integer>();
            session().setData("/", value, -1, (result, path, context, stat) -> code.complete(result), null);
            await(code);
        }

        @Override
        public void read() throws Exception {
            var code = new CompletableFuture<Integer>();
            var current = session();
            current.sync("/", (result, path, context) -> {}, null);
            current.getData("/", false, (result, path, context, data, stat) -> code.complete(result), null);
            await(code);
        }

        private static void await(CompletableFuture<Integer> result) throws Exception {
            var code = KeeperException.Code.get(result.get(DEADLINE.toSeconds(), TimeUnit.SECONDS));
            if (code != KeeperException.Code.OK) throw KeeperException.create(code);
        }

        private ZooKeeper session() throws IOException {
            lock.lock();
            try {
                if (session != null && !disconnected.isDone()) return session;
                close();
                awaitServing(member);
                var lost = new CompletableFuture<Boolean>();
                disconnected = lost;
                session = new ZooKeeper("127.0.0.1:" + ports[member], SESSION_TIMEOUT_MILLIS, event -> {
                    if (event.getState() != KeeperState.SyncConnected) lost.complete(true);
                });
                return session;
            } finally {
                lock.unlock();
            }
        }

        /** Does not wait, because a session without a connection takes long to close. */
        @Override
        public void close() {
            var old = session;
            if (old == null) return;
            Thread.ofPlatform().daemon().start(() -> {
                try {
                    old.close();
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                }
            });
        }
    }
}
