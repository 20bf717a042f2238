package io.actd.junit5;

import io.actd.testkit.TcpProxy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One member of the test cluster, with methods that inject faults. */
public final class ActdMember {
    private final ServerLauncher servers;
    private final Map<String, String> flags;
    private final TcpProxy clients;
    private @Nullable Server server;
    private boolean cutOff;
    private CompletableFuture<Void> ending = CompletableFuture.completedFuture(null);

    ActdMember(ServerLauncher servers, String name, String peerUrl, String cluster, Path dir) throws IOException {
        this.servers = servers;
        this.clients = new TcpProxy("http://127.0.0.1:1");
        this.flags = new HashMap<>(Map.of(
                "name",
                name,
                "data-dir",
                dir.resolve(name).toString(),
                "listen-client-urls",
                "http://127.0.0.1:0",
                "advertise-client-urls",
                clients.url(),
                "listen-peer-urls",
                peerUrl,
                "initial-advertise-peer-urls",
                peerUrl,
                "initial-cluster",
                cluster,
                "heartbeat-interval",
                "50",
                "election-timeout",
                "500"));
    }

    /** The URL for clients, which stays the same after a restart. */
    public String url() {
        return clients.url();
    }

    synchronized boolean leads() {
        return server != null && server.leads();
    }

    synchronized boolean isCutOff() {
        return cutOff;
    }

    synchronized void start() {
        ending.join();
        var started = servers.start(flags);
        clients.redirectTo(started.url());
        clients.acceptConnections();
        server = started;
        cutOff = false;
    }

    /** Kills the member: its connections break, and it notifies neither clients nor peers. */
    public synchronized void kill() {
        var killed = server;
        if (killed == null) return;
        server = null;
        killed.cutOff(true);
        unchecked(clients::rejectConnections);
        clients.resume();
        ending = CompletableFuture.runAsync(
                killed::close, task -> Thread.ofPlatform().name("actd-kill").start(task));
    }

    /**
     * Kills the member if it is running, and restarts it with its data. Returns when it serves clients, which needs a
     * quorum; {@link ActdCluster#restart} restarts all members.
     */
    public synchronized void restart() {
        kill();
        start();
    }

    /** Pauses the member: its connections stay open, but it does not respond. */
    public synchronized void pause() {
        cutOff();
        clients.pause();
    }

    /** Continues after {@link #pause}. The member now gets the requests that clients have sent meanwhile. */
    public void resume() {
        heal();
    }

    /** Partitions the member from its peers; clients can still reach it. */
    public synchronized void cutOff() {
        cutOff = true;
        if (server != null) server.cutOff(true);
    }

    /** Reverts {@link #cutOff} and {@link #pause}. */
    public synchronized void heal() {
        cutOff = false;
        if (server != null) server.cutOff(false);
        clients.resume();
    }

    synchronized void advanceClock(Duration time) {
        if (server != null) server.advanceClock(time);
    }

    /** The future completes when the member has closed its files. */
    synchronized CompletableFuture<Void> close() {
        kill();
        unchecked(clients::close);
        return ending;
    }

    private interface Io {
        void run() throws IOException;
    }

    private static void unchecked(Io io) {
        try {
            io.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
