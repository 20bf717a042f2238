package io.actd.actors.peer;

import io.actd.protocol.peer.PeerProto.ChannelType;
import io.actd.raft.Message;
import io.actd.raft.Payload;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.pekko.Done;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.Nullable;

/**
 * Sends this member's messages to one peer, on two {@link PeerChannel}s (ADR 15). The Pipeline carries snapshots and records, so that they do not delay
 * heartbeats, and the Stream carries everything else. Once the Stream has failed, it uses the Pipeline's connection whenever it has none.
 * It does not do so earlier, so that messages do not change connections while both channels are just connecting.
 *
 * <p>It dials round-robin: the peer's URLs from the membership, and the addresses at which the peer was found. It also uses the
 * connections that the peer dials. So two members can communicate as long as one of them can reach the other. All connections must
 * lead to the same process; the process at the URLs from the membership has precedence.
 *
 * <p>Without a connection, messages are queued until the next dial attempt fails. They are then reported as unsent,
 * like those that overflow a channel. On failure: restarted, with new connections.
 */
final class Peer extends AbstractMatchingBehavior<Peer.Command> {
    private static final Duration REDIAL_DELAY = Duration.ofMillis(200);
    private static final int PIPELINE_MESSAGES = 64;
    private static final long LOST_REPORT_INTERVAL_NANOS =
            Duration.ofMillis(200).toNanos();
    /** A process that has been silent for this long may be replaced by one that dials in with its member ID. */
    private static final long STALE_NANOS = PeerConnection.KEEPALIVE_INTERVAL.toNanos() * 3 / 2;

    sealed interface Command extends DeadLetterSuppression {}

    record Send(PeerMessage message) implements Command {}

    record SetUrls(List<PeerUrl> urls) implements Command {}

    /** The peer has responded at these addresses, which the membership may lack. */
    record SetFoundUrls(List<PeerUrl> urls) implements Command {}

    /** The peer has dialed this member. */
    record Accepted(PeerConnection connection) implements Command {}

    /** Stops the actor, and closes the connections that it dialed. Earlier messages are written first. */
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

    /** Outlives a restart of the actor. */
    private static final class Urls {
        List<PeerUrl> listed = List.of();
        List<PeerUrl> found = List.of();
    }

    private final long id;
    private final PeerContext peers;
    private final TcpTransport transport;
    private final PeerChannel pipeline;
    private final PeerChannel stream;
    private final Map<ChannelType, Attempt> attempts = new EnumMap<>(ChannelType.class);
    private final TimerScheduler<Command> timers;
    private final Urls urls;
    private long lostReportedNanos;

    private Peer(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            long id,
            Urls urls,
            PeerContext peers,
            TcpTransport transport) {
        super(context);
        context.setLoggerName(Peer.class);
        this.id = id;
        this.timers = timers;
        this.urls = urls;
        this.peers = peers;
        this.transport = transport;
        this.pipeline = new PeerChannel(PIPELINE_MESSAGES, peers);
        this.stream =
                new PeerChannel(context.getSystem().settings().config().getInt("actd.peer.stream-queue-size"), peers);
        this.lostReportedNanos = peers.nanoTime() - LOST_REPORT_INTERVAL_NANOS;
        onDial(ChannelType.STREAM);
        onDial(ChannelType.PIPELINE);
    }

    static Behavior<Command> create(long id, List<PeerUrl> urls, PeerContext peers, TcpTransport transport) {
        var known = new Urls();
        known.listed = urls;
        return Behaviors.setup(
                context -> Behaviors.withTimers(timers -> new Peer(context, timers, id, known, peers, transport)));
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Send(PeerMessage message) -> split(message).forEach(this::onSend);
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

    /** Splits a long batch of forwarded proposals; the leader accepts or rejects each proposal separately. */
    static List<PeerMessage> split(PeerMessage message) {
        if (!(message instanceof PeerMessage.Raft(Message.ForwardedProposal batch))
                || PeerMessage.RepeatedProposal.fitsOneMessage(batch.payloads())) {
            return List.of(message);
        }
        List<Payload> all = batch.payloads();
        var parts = new ArrayList<PeerMessage>();
        for (var half : List.of(all.subList(0, all.size() / 2), all.subList(all.size() / 2, all.size()))) {
            parts.addAll(split(new PeerMessage.Raft(
                    new Message.ForwardedProposal(batch.from(), batch.to(), batch.term(), batch.type(), half))));
        }
        return parts;
    }

    private void onSend(PeerMessage message) {
        var envelope = MessageCodec.encode(message);
        var channel = message instanceof PeerMessage.SnapshotChunk || message instanceof PeerMessage.RecordResponse
                ? pipeline
                : stream;
        if (envelope.getSerializedSize() > FrameDecoder.MAX_MESSAGE_BYTES) {
            reportDropped("it is longer than " + FrameDecoder.MAX_MESSAGE_BYTES + " bytes");
        } else if (!channel.offer(message, envelope)) {
            reportUnsent(message, "the sending buffer is full");
        }
    }

    private void onSetUrls(List<PeerUrl> changed) {
        urls.listed = changed;
        for (var attempt : attempts.values())
            if (!dialTargets().contains(attempt.url())) attempt.abort("its peer URLs have changed");
    }

    private List<PeerUrl> dialTargets() {
        return Stream.concat(urls.listed.stream(), urls.found.stream())
                .distinct()
                .toList();
    }

    /** Closes the connection, and returns true, if a different process with the peer's ID is connected and alive. */
    private boolean rejectSecondProcess(PeerConnection connection) {
        boolean second = connections()
                .anyMatch(other ->
                        isOtherProcess(other, connection) && other.isOpen() && other.silentNanos() < STALE_NANOS);
        if (second) connection.close("another process is connected with this member ID");
        return second;
    }

    private void onDialed(Dialed dialed) {
        if (!dialed.attempt().equals(attempts.get(dialed.type()))) return; // it began before a restart
        var url = dialed.attempt().url();
        if (dialed.error() != null) {
            onDialFailed(dialed.type(), url + ": " + PeerIo.describe(dialed.error()));
            return;
        }
        var connection = dialed.attempt().result().join();
        if (!urls.listed.contains(url) && rejectSecondProcess(connection)) redial(connection.type);
        else add(connection);
    }

    private void onAccepted(PeerConnection connection) {
        if (rejectSecondProcess(connection)) return;
        var attempt = attempts.get(connection.type);
        for (var older : channel(connection.type).connections()) {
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
        var attempt = new Attempt(url, transport.dial(id, url, type));
        attempts.put(type, attempt);
        getContext().pipeToSelf(attempt.result(), (connection, error) -> new Dialed(type, attempt, error));
    }

    private void onDialFailed(ChannelType type, String error) {
        redial(type);
        if (type == ChannelType.STREAM) stream.fallBackTo(pipeline);
        channel(type).flush();
        channel(type).drain(message -> reportUnsent(message, error));
    }

    private void add(PeerConnection connection) {
        var channel = channel(connection.type);
        connections().filter(other -> isOtherProcess(other, connection)).forEach(other -> {
            other.close("another process has connected with this member ID");
            remove(other);
        });
        if (channel == stream && stream.connections().isEmpty()) {
            getContext()
                    .getLog()
                    .atInfo()
                    .addKeyValue("remote-peer-id", Long.toHexString(id))
                    .log("established TCP streaming connection with remote peer");
            transport.onConnected(connection.remote);
        }
        channel.add(connection);
        var self = getContext().getSelf();
        connection.onClosed(() -> self.tell(new Closed(connection)));
        stream.flush();
        pipeline.flush();
    }

    private void onClosed(PeerConnection connection) {
        remove(connection);
        var attempt = attempts.get(connection.type);
        if (attempt != null && attempt.connection() == connection) redial(connection.type);
    }

    private void remove(PeerConnection connection) {
        if (!channel(connection.type).remove(connection)) return;
        peers.listener().onUnreachable(id);
        if (connection.type != ChannelType.STREAM) return;
        stream.fallBackTo(pipeline);
        if (!stream.connections().isEmpty()) return;
        getContext()
                .getLog()
                .atWarn()
                .addKeyValue("remote-peer-id", Long.toHexString(id))
                .addKeyValue("error", connection.error())
                .log("lost TCP streaming connection with remote peer");
    }

    private void redial(ChannelType type) {
        timers.startSingleTimer(new Dial(type), REDIAL_DELAY);
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (!(signal instanceof PreRestart)) return Behaviors.unhandled();
        abort("restarted");
        connections().forEach(connection -> connection.close("restarted"));
        peers.listener().onUnreachable(id);
        return this;
    }

    private void abort(String reason) {
        stream.drain(peers.listener()::onUnsent);
        pipeline.drain(peers.listener()::onUnsent);
        attempts.values().forEach(attempt -> attempt.abort(reason));
    }

    private void reportUnsent(PeerMessage message, String reason) {
        reportDropped(reason);
        peers.listener().onUnsent(message);
        long now = peers.nanoTime();
        if (now - lostReportedNanos < LOST_REPORT_INTERVAL_NANOS) return;
        lostReportedNanos = now;
        peers.listener().onUnreachable(id);
    }

    private void reportDropped(String reason) {
        peers.metrics().sendFailed(id);
        var member = Long.toHexString(id);
        peers.log().warn("to " + member, "dropped a message to member " + member + ": " + reason);
    }

    private PeerChannel channel(ChannelType type) {
        return type == ChannelType.STREAM ? stream : pipeline;
    }

    private Stream<PeerConnection> connections() {
        return Stream.concat(stream.connections().stream(), pipeline.connections().stream());
    }

    private static boolean isOtherProcess(PeerConnection one, PeerConnection other) {
        return one.remote.getProcessId() != other.remote.getProcessId();
    }
}
