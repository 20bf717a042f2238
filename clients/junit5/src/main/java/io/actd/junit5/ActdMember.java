package io.actd.junit5;

import static java.util.Objects.requireNonNull;

import io.actd.client.AccessDeniedException;
import io.actd.client.Store;
import io.actd.testkit.MemberFlags;
import io.actd.testkit.TcpProxy;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** One member of the test cluster, with methods that inject faults. */
public final class ActdMember {
    /** {@link Server#administrativeState} at a log index. */
    record AdministrativeState(long appliedIndex, String text) {}

    private final ServerLauncher launcher;
    private final ActdCluster cluster;
    private final String name;
    private final Map<String, String> flags;
    private final TcpProxy clients;
    private @Nullable Server server;
    private volatile boolean partitioned;
    private volatile boolean paused;
    /** Whether a fault was injected since the member was last seen to serve clients. */
    private boolean disturbed;

    private boolean wiped;

    private AdministrativeState lastKnown = new AdministrativeState(0, "");
    private CompletableFuture<Void> stopping = CompletableFuture.completedFuture(null);

    /**
     * The peer URLs of a member.
     *
     * @param advertised differs from {@code listening} if a proxy is in between
     */
    record PeerUrls(String listening, String advertised) {}

    ActdMember(ServerLauncher launcher, ActdCluster cluster, String name, PeerUrls peerUrls, String initialCluster) {
        this.launcher = launcher;
        this.cluster = cluster;
        this.name = name;
        this.clients = cluster.network().publicProxy(name, "http://127.0.0.1:1");
        var settings = cluster.settings();
        this.flags = MemberFlags.of(
                name, cluster.dir().resolve(name), settings.url(clients.port()), peerUrls.advertised(), initialCluster);
        flags.put("listen-client-urls", settings.url(0));
        flags.put("listen-peer-urls", peerUrls.listening());
        flags.putAll(settings.flags());
    }

    /** The name of the member: {@code m1}, {@code m2} and so on. */
    public String name() {
        return name;
    }

    /** The URL for clients, which stays the same after a restart. */
    public String url() {
        return cluster.settings().url(clients.port());
    }

    /** It exists only for a process. */
    Path logFile() {
        return ServerProcess.logFile(flags);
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

    /** Whether the member is paused, or can exchange messages with less than a majority. */
    boolean isCutOff() {
        long reached = peers().stream()
                .filter(peer -> linksWith(peer).stream().noneMatch(TcpProxy.Link::isBlocked))
                .count();
        return paused || partitioned || 1 + reached <= cluster.members().size() / 2;
    }

    private List<ActdMember> peers() {
        return cluster.members().stream().filter(member -> member != this).toList();
    }

    private List<TcpProxy.Link> linksWith(ActdMember peer) {
        return List.of(
                cluster.network().link(name, peer.name), cluster.network().link(peer.name, name));
    }

    synchronized boolean isDisturbed() {
        return disturbed || hasCrashed();
    }

    /** Whether it has lost its data since the cluster was created. */
    synchronized boolean wasWiped() {
        return wiped;
    }

    /** The current state, or that at the time of the kill. */
    synchronized AdministrativeState administrativeState() {
        if (server != null) lastKnown = new AdministrativeState(server.appliedIndex(), server.administrativeState());
        return lastKnown;
    }

    /** Kills the member. Its next start has an empty data directory, and bootstraps the cluster with that token. */
    synchronized void discardData(Path dir, String clusterToken) {
        kill();
        wiped = false;
        flags.put(
                "data-dir", dir.resolve(flags.get("name") + "-" + clusterToken).toString());
        flags.put("initial-cluster-token", clusterToken);
    }

    /** Waits for a linearizable read, which shows that the member follows the current leader and has caught up. */
    void awaitServing(Duration timeout) {
        try (var client = Store.connect(cluster.settings().client(url(), timeout))) {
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
        heal();
        var started = launcher.start(
                flags, cluster.settings().processes(), pid -> cluster.network().register(name, () -> pid));
        clients.redirectTo(started.url());
        clients.acceptConnections();
        server = started;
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
     * Shuts the member down gracefully, and returns when it has stopped. A {@linkplain ActdTest#processes process} gets
     * SIGTERM.
     */
    public synchronized void stop() {
        var stopped = server;
        if (stopped == null) return;
        if (paused) resume();
        administrativeState();
        disturbed = true;
        server = null;
        stopped.stop();
        unchecked(clients::rejectConnections);
    }

    /**
     * Kills the member, and deletes its data. At its {@link #restart}, the others replace it and send it their data.
     * That changes the membership, so the next test gets an empty cluster.
     */
    public synchronized void wipe() {
        kill();
        stopping.join();
        wiped = true;
        Directories.delete(Path.of(requireNonNull(flags.get("data-dir"))));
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
        paused = true;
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
        setPartitioned(true);
    }

    private void setPartitioned(boolean wanted) {
        partitioned = wanted;
        if (!cluster.settings().processes()) {
            if (server != null) server.setPartitioned(wanted);
            return;
        }
        for (var peer : peers()) {
            linksWith(peer).forEach(wanted || peer.partitioned ? TcpProxy.Link::block : TcpProxy.Link::open);
        }
    }

    /** Reverts {@link #partition} and {@link #pause}. */
    public synchronized void heal() {
        paused = false;
        if (server != null) server.setPaused(false);
        if (partitioned) setPartitioned(false);
        clients.resume();
    }

    synchronized void advanceClock(Duration time) {
        disturbed = true;
        if (server != null) server.advanceClock(time);
    }

    /** The future completes when the member has closed its files. */
    synchronized CompletableFuture<Void> close() {
        kill();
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
