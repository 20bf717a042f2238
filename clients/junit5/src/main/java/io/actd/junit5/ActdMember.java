package io.actd.junit5;

import io.actd.client.AccessDeniedException;
import io.actd.client.Settings;
import io.actd.client.Store;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.TcpProxy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One member of the test cluster, with methods that inject faults. */
public final class ActdMember {
    /** {@link Server#administrativeState} at a log index. */
    record AdministrativeState(long appliedIndex, String text) {}

    private final ServerLauncher launcher;
    private final boolean separateProcess;
    private final Map<String, String> flags;
    private final TcpProxy clients;
    private @Nullable Server server;
    private boolean partitioned;
    /** Whether a fault was injected since the member was last seen to serve clients. */
    private boolean disturbed;

    private AdministrativeState lastKnown = new AdministrativeState(0, "");
    private CompletableFuture<Void> stopping = CompletableFuture.completedFuture(null);

    ActdMember(ServerLauncher launcher, boolean separateProcess, String name, String peerUrl, String cluster, Path dir)
            throws IOException {
        this.launcher = launcher;
        this.separateProcess = separateProcess;
        this.clients = new TcpProxy("http://127.0.0.1:1");
        this.flags = MemberFlags.of(name, dir.resolve(name), clients.url(), peerUrl, cluster);
        flags.put("listen-client-urls", "http://127.0.0.1:0");
        if (separateProcess) return; // JVMs that start side by side need the longer default timeouts
        flags.put("heartbeat-interval", "50");
        flags.put("election-timeout", "500");
    }

    /** The URL for clients, which stays the same after a restart. */
    public String url() {
        return clients.url();
    }

    /** Empty if the member was killed, or runs in this JVM. */
    synchronized Optional<ProcessHandle> process() {
        return server == null ? Optional.empty() : server.process();
    }

    /** Whether the process has ended without {@link #kill}, for example for lack of memory. */
    private boolean hasCrashed() {
        return process().filter(process -> !process.isAlive()).isPresent();
    }

    synchronized boolean isLeader() {
        return server != null && !hasCrashed() && server.isLeader();
    }

    synchronized boolean isPartitioned() {
        return partitioned;
    }

    synchronized boolean isDisturbed() {
        return disturbed || hasCrashed();
    }

    /** The current state, or that at the time of the kill. */
    synchronized AdministrativeState administrativeState() {
        if (server != null) lastKnown = new AdministrativeState(server.appliedIndex(), server.administrativeState());
        return lastKnown;
    }

    /** Kills the member. Its next start has an empty data directory, and bootstraps the cluster with that token. */
    synchronized void discardData(Path dir, String clusterToken) {
        kill();
        flags.put(
                "data-dir", dir.resolve(flags.get("name") + "-" + clusterToken).toString());
        flags.put("initial-cluster-token", clusterToken);
    }

    /** Waits for a linearizable read, which shows that the member follows the current leader and has caught up. */
    void awaitServing(Duration timeout) {
        try (var client = Store.connect(Settings.of(url()).withTimeout(timeout))) {
            client.get("ready");
        } catch (AccessDeniedException e) {
            // authentication is enabled, and the member has responded
        }
        synchronized (this) {
            disturbed = false;
        }
    }

    /** Starts the member, unless it is running. */
    synchronized void start() {
        if (hasCrashed()) kill();
        if (server != null) return;
        stopping.join();
        var started = launcher.start(flags, separateProcess);
        clients.redirectTo(started.url());
        clients.acceptConnections();
        server = started;
        partitioned = false;
    }

    /**
     * Kills the member: its connections break, and it notifies neither clients nor peers. A
     * {@linkplain ActdTest#processes process} gets SIGKILL, and has exited when this returns.
     */
    public synchronized void kill() {
        var killed = server;
        if (killed == null) return;
        administrativeState();
        disturbed = true;
        server = null;
        killed.kill();
        unchecked(clients::rejectConnections);
        clients.resume();
        stopping = CompletableFuture.runAsync(killed::close, task -> new Thread(task, "actd-kill").start());
    }

    /**
     * Kills the member if it is running, and restarts it with its data. Returns when it serves clients, which needs a
     * quorum; {@link ActdCluster#restart} restarts all members.
     *
     * @throws IllegalStateException if the member fails to start. A process has 180 seconds, and the message contains
     *     the end of its log.
     */
    public synchronized void restart() {
        kill();
        start();
    }

    /**
     * Pauses the member: its connections stay open, but it does not respond. A {@linkplain ActdTest#processes process}
     * gets SIGSTOP.
     */
    public synchronized void pause() {
        disturbed = true;
        partitioned = true;
        if (server != null) server.setPaused(true);
        clients.pause();
    }

    /**
     * Continues after {@link #pause}, and also ends a partition. The member now gets the requests that clients have
     * sent meanwhile.
     */
    public void resume() {
        heal();
    }

    /** Partitions the member from its peers; clients can still reach it. */
    public synchronized void partition() {
        disturbed = true;
        partitioned = true;
        if (server != null) server.setPartitioned(true);
    }

    /** Reverts {@link #partition} and {@link #pause}. */
    public synchronized void heal() {
        partitioned = false;
        if (server != null) {
            server.setPaused(false);
            server.setPartitioned(false);
        }
        clients.resume();
    }

    synchronized void advanceClock(Duration time) {
        disturbed = true;
        if (server != null) server.advanceClock(time);
    }

    /** The future completes when the member has closed its files. */
    synchronized CompletableFuture<Void> close() {
        kill();
        unchecked(clients::close);
        return stopping;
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
