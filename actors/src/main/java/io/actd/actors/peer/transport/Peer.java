package io.actd.actors.peer.transport;

import com.google.common.base.Throwables;
import com.google.common.collect.Iterables;
import io.actd.actors.peer.PeerUrl;
import io.actd.actors.peer.pekkocluster.ReachabilityMonitor;
import io.actd.actors.supervision.AbstractTimerBehavior;
import io.actd.protocol.peer.PeerProto.ChannelType;
import io.netty.channel.ConnectTimeoutException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the connections to one peer, and tells its two {@link PeerChannel}s which to use (ADR 15). Each uses the oldest
 * connection of its type, so that its messages stay in order. A Stream that has lost its connection uses that of the
 * Pipeline. The Pipeline would delay heartbeats, so it uses the Stream's connection only if it fails to dial one of its
 * own.
 *
 * <p>It dials round-robin: the peer's URLs from the membership, and the addresses at which the peer was found. It also
 * uses the connections that the peer dials. So two members can communicate as long as one of them can reach the other.
 * All connections must lead to the same process; the process at the URLs from the membership has precedence.
 *
 * <p>When the last connection closes, it dials again at once. If the address that worked until then turns it away, the
 * peer is reported as down. A timeout proves nothing. On failure: restarted, with new connections.
 */
final class Peer extends AbstractTimerBehavior<Peer.Command> {
    private static final Logger log = LoggerFactory.getLogger(Peer.class);

    private static final List<ChannelType> TYPES = List.of(ChannelType.STREAM, ChannelType.PIPELINE);
    private static final Duration REDIAL_DELAY = Duration.ofMillis(200);

    /**
     * A proxy accepts a connection even if the process behind it is gone, but one closed connection may also be one
     * more reset.
     */
    private static final int MAX_QUICK_DIALS = 3;

    private static final Duration QUICK_DIAL_DELAY = Duration.ofMillis(5);

    /** A process that has been silent for this long may be replaced by one that dials in with its member ID. */
    private static final long STALE_NANOS = PeerConnection.KEEPALIVE_INTERVAL.toNanos() * 3 / 2;

    sealed interface Command extends DeadLetterSuppression {}

    record SetUrls(List<PeerUrl> urls) implements Command {}

    /** The peer has responded at these addresses, which the membership may lack. */
    record SetFoundUrls(List<PeerUrl> urls) implements Command {}

    /** The peer has dialed this member. */
    record Accepted(PeerConnection connection) implements Command {}

    /** Stops the actor, and closes the connections that it dialed. */
    record Stop(ActorRef<Done> replyTo) implements Command {}

    private record Dial(ChannelType type) implements Command {}

    private record Dialed(
            ChannelType type, Attempt attempt, @Nullable Throwable error) implements Command {}

    private record Closed(PeerConnection connection) implements Command {}

    /** A pending or completed dial attempt. */
    private record Attempt(PeerUrl url, CompletableFuture<PeerConnection> result) {
        @Nullable
        PeerConnection connection() {
            return result.isDone() && !result.isCompletedExceptionally() ? result.join() : null;
        }

        void abort(String reason) {
            if (!result.cancel(false)) result.thenAccept(connection -> connection.close(reason));
        }
    }

    /** The member ID of the peer, the channels to it, and the transport that dials it. */
    record Link(long id, PeerChannel stream, PeerChannel pipeline, TcpTransport transport) {}

    /** Outlives a restart of the actor. */
    private static final class Urls {
        List<PeerUrl> listed = List.of();
        List<PeerUrl> found = List.of();
    }

    private final Link link;
    private final long id;
    private final PeerContext peers;
    private final TcpTransport transport;
    private final Map<ChannelType, Attempt> attempts = new EnumMap<>(ChannelType.class);
    private final Urls urls;

    /** Oldest first; may contain closed ones. */
    private final List<PeerConnection> connections = new ArrayList<>();

    /** The channels that have no connection, and may use that of the other. */
    private final Set<ChannelType> fallingBack = EnumSet.noneOf(ChannelType.class);

    /** Where the last attempt to dial the Stream has reached the peer; null if it has failed. */
    private @Nullable PeerUrl workingUrl;

    /** The attempts that are left before the peer counts as down; 0 unless its last connection has just closed. */
    private int quickDials;

    private long disconnectedNanos;

    private Peer(ActorContext<Command> context, TimerScheduler<Command> timers, Link link, Urls urls) {
        super(context, timers);
        this.link = link;
        this.id = link.id();
        this.urls = urls;
        this.peers = link.transport().context;
        this.transport = link.transport();
        this.disconnectedNanos = peers.nanoTime() - REDIAL_DELAY.toNanos();
        // Without a URL, messages wait a moment for a connection that the peer has dialed.
        TYPES.forEach(dialTargets().isEmpty() ? this::redial : this::onDial);
    }

    static Behavior<Command> create(Link link, List<PeerUrl> urls) {
        var known = new Urls();
        known.listed = urls;
        return setup((context, timers) -> new Peer(context, timers, link, known));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case SetUrls(List<PeerUrl> changed) -> onSetUrls(changed);
            case SetFoundUrls(List<PeerUrl> found) -> urls.found = found;
            case Accepted(PeerConnection connection) -> onAccepted(connection);
            case Dial(ChannelType type) -> onDial(type);
            case Dialed dialed -> onDialed(dialed);
            case Closed(PeerConnection connection) -> onClosed(connection);
            case Stop(var replyTo) -> {
                abort("stopped");
                replyTo.tell(Done.getInstance());
                return Behaviors.stopped();
            }
        }
        return this;
    }

    private void onSetUrls(List<PeerUrl> changed) {
        urls.listed = changed;
        if (!dialTargets().contains(workingUrl)) workingUrl = null;
        for (var attempt : attempts.values()) {
            if (!dialTargets().contains(attempt.url())) attempt.abort("its peer URLs have changed");
        }
    }

    private List<PeerUrl> dialTargets() {
        return Stream.concat(urls.listed.stream(), urls.found.stream())
                .distinct()
                .toList();
    }

    /** Closes the connection, and returns true, if a different process with the peer's ID is connected and alive. */
    private boolean rejectSecondProcess(PeerConnection connection) {
        boolean second = connections.stream()
                .anyMatch(other ->
                        isOtherProcess(other, connection) && other.isOpen() && other.silentNanos() < STALE_NANOS);
        if (second) connection.close("another process is connected with this member ID");
        return second;
    }

    private void onDialed(Dialed dialed) {
        if (!dialed.attempt().equals(attempts.get(dialed.type()))) return; // it began before a restart
        var url = dialed.attempt().url();
        if (dialed.error() != null) {
            if (dialed.type() == ChannelType.STREAM && retriesQuickly(dialed.error())) return;
            onDialFailed(dialed.type(), url + ": " + PeerIo.describe(dialed.error()));
            return;
        }
        var connection = dialed.attempt().result().join();
        if (dialed.type() == ChannelType.STREAM) workingUrl = url;
        if (!urls.listed.contains(url) && rejectSecondProcess(connection)) redial(connection.type);
        else add(connection);
    }

    /** Handles a failure to dial the Stream. Returns true if it is too early to tell whether the peer is down. */
    private boolean retriesQuickly(Throwable error) {
        var cause = Throwables.getRootCause(error);
        boolean turnedAway = quickDials > 0
                && !(cause instanceof TimeoutException
                        || cause instanceof ConnectTimeoutException
                        || cause instanceof UnknownHostException);
        if (turnedAway && !(cause instanceof ConnectException) && --quickDials > 0) {
            timers.startSingleTimer(new Dial(ChannelType.STREAM), QUICK_DIAL_DELAY);
            return true;
        }
        if (turnedAway) peers.listener().onDown(id);
        quickDials = 0;
        workingUrl = null;
        return false;
    }

    private void onAccepted(PeerConnection connection) {
        if (rejectSecondProcess(connection)) return;
        var attempt = attempts.get(connection.type);
        for (var older : connections(connection.type)) {
            if (attempt == null || older != attempt.connection()) older.close("the peer has dialed again");
        }
        connection.accept();
        add(connection);
    }

    private void onDial(ChannelType type) {
        var targets = dialTargets();
        if (targets.isEmpty()) {
            onDialFailed(type, "it has no valid peer URL");
            return;
        }
        var last = attempts.get(type);
        var url = targets.get(last == null ? 0 : (targets.indexOf(last.url()) + 1) % targets.size());
        if (quickDials > 0 && workingUrl != null) url = workingUrl;
        var attempt = new Attempt(url, transport.dial(id, url, type));
        attempts.put(type, attempt);
        getContext().pipeToSelf(attempt.result(), (connection, error) -> new Dialed(type, attempt, error));
    }

    private void onDialFailed(ChannelType type, String error) {
        redial(type);
        if (connections(type).isEmpty() && !connections.isEmpty()) fallingBack.add(type);
        route();
        channel(type).actor.tell(new PeerChannel.DialFailed(error));
    }

    private void add(PeerConnection connection) {
        quickDials = 0;
        List.copyOf(connections).stream()
                .filter(other -> isOtherProcess(other, connection))
                .forEach(other -> {
                    other.close("another process has connected with this member ID");
                    remove(other);
                });
        if (connection.type == ChannelType.STREAM
                && connections(ChannelType.STREAM).isEmpty()) {
            log.atInfo()
                    .addKeyValue("remote-peer-id", Long.toHexString(id))
                    .log("established TCP streaming connection with remote peer");
            transport.reachabilityMonitor.tell(new ReachabilityMonitor.Announced(id, connection.remote.getArteryUrl()));
        }
        connections.add(connection);
        transport.reachabilityMonitor.tell(new ReachabilityMonitor.ConnectionsChanged(id, true));
        fallingBack.remove(connection.type);
        var self = getContext().getSelf();
        connection.onClosed(() -> self.tell(new Closed(connection)));
        route();
    }

    private void onClosed(PeerConnection connection) {
        remove(connection);
        var attempt = attempts.get(connection.type);
        if (attempt != null && attempt.connection() == connection) redial(connection.type);

        long now = peers.nanoTime();
        if (!connections.isEmpty() || workingUrl == null || now - disconnectedNanos < REDIAL_DELAY.toNanos()) return;
        disconnectedNanos = now;
        quickDials = MAX_QUICK_DIALS;
        for (var type : TYPES) {
            if (!timers.isTimerActive(new Dial(type))) continue; // an attempt is in progress
            timers.cancel(new Dial(type));
            onDial(type);
        }
    }

    private void remove(PeerConnection connection) {
        boolean wasUsed = connections(connection.type).indexOf(connection) == 0;
        if (!connections.remove(connection)) return;
        channel(connection.type).recordLoss(); // the peer may have sent on it
        if (!wasUsed) return;
        transport.reachabilityMonitor.tell(new ReachabilityMonitor.ConnectionsChanged(id, !connections.isEmpty()));
        if (connections.isEmpty()) fallingBack.clear();
        else if (connections(ChannelType.STREAM).isEmpty()) fallingBack.add(ChannelType.STREAM);
        route();
        peers.listener().onUnreachable(id);
        if (connection.type != ChannelType.STREAM
                || !connections(ChannelType.STREAM).isEmpty()) {
            return;
        }
        log.atWarn()
                .addKeyValue("remote-peer-id", Long.toHexString(id))
                .addKeyValue("error", connection.error())
                .log("lost TCP streaming connection with remote peer");
    }

    private void route() {
        for (var type : TYPES) {
            var usable = fallingBack.contains(type) ? connections : connections(type);
            channel(type).actor.tell(new PeerChannel.Use(Iterables.getFirst(usable, null)));
        }
    }

    private List<PeerConnection> connections(ChannelType type) {
        return connections.stream()
                .filter(connection -> connection.type == type)
                .toList();
    }

    private void redial(ChannelType type) {
        timers.startSingleTimer(new Dial(type), REDIAL_DELAY);
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (!(signal instanceof PreRestart)) return Behaviors.unhandled();
        abort("restarted");
        connections.forEach(connection -> connection.close("restarted"));
        link.stream().recordLoss();
        peers.listener().onUnreachable(id);
        return this;
    }

    private void abort(String reason) {

        attempts.values().forEach(attempt -> attempt.abort(reason));
    }

    private PeerChannel channel(ChannelType type) {
        return type == ChannelType.STREAM ? link.stream() : link.pipeline();
    }

    private static boolean isOtherProcess(PeerConnection one, PeerConnection other) {
        return one.remote.getProcessId() != other.remote.getProcessId();
    }
}
