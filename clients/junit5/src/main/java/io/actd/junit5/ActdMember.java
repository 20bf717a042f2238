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

/** One member of the store, with methods that cause faults. */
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

    /** Kills the member: connections break, and the member tells neither clients nor other members. */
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
     * Kills the member if it runs, and starts it with its old data. Returns when it serves clients, which takes a majority of
     * the members: {@link ActdCluster#restart} restarts them all.
     */
    public synchronized void restart() {
        kill();
        start();
    }

    /** Freezes the member: connections stay open, but it answers nothing. */
    public synchronized void pause() {
        cutOff();
        clients.pause();
    }

    /** Continues after {@link #pause}. The member now gets the requests that clients have sent meanwhile. */
    public void resume() {
        heal();
    }

    /** Cuts the member off from the other members; clients still reach it. */
    public synchronized void cutOff() {
        cutOff = true;
        if (server != null) server.cutOff(true);
    }

    /** Ends {@link #cutOff} and {@link #pause}. */
    public synchronized void heal() {
        cutOff = false;
        if (server != null) server.cutOff(false);
        clients.resume();
    }

    synchronized void advanceClock(Duration time) {
        if (server != null) server.advanceClock(time);
    }

    /** The result is completed when the member has closed its files. */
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
