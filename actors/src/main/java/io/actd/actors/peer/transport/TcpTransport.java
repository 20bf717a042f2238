package io.actd.actors.peer.transport;

import io.actd.actors.api.Ask;
import io.actd.actors.dispatch.EventLoop;
import io.actd.actors.dispatch.EventLoopSetup;
import io.actd.actors.peer.PeerAddress;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerTransport;
import io.actd.actors.peer.PeerUrl;
import io.actd.actors.peer.pekkocluster.ReachabilityMonitor;
import io.actd.actors.supervision.Supervision;
import io.actd.persistence.environment.Clock;
import io.actd.protocol.peer.PeerProto.ChannelType;
import io.actd.protocol.peer.PeerProto.HandshakeRequest;
import io.actd.protocol.peer.PeerProto.HandshakeRequest.OpenChannel;
import io.actd.protocol.peer.PeerProto.HandshakeResponse;
import io.actd.protocol.peer.PeerProto.Hello;
import io.netty.channel.Channel;
import java.time.Duration;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;

/**
 * Keeps a {@link Peer} actor and two {@link PeerChannel}s for each peer, by member ID, and passes them messages and
 * accepted connections. Thread-safe.
 *
 * <p>A connection from an unknown member ID is read, because that member may have joined while this one was down.
 * Nothing is sent to it until it is {@linkplain #introduce introduced}.
 */
final class TcpTransport implements PeerTransport {
    /** With this many known peers, further introductions are ignored. */
    private static final int MAX_PEERS = 64;

    /** Connections from unknown member IDs, two for each of 32 members; a further one closes the oldest. */
    static final int MAX_UNKNOWN = 64;

    private static final String DISPATCHER = "actd.raft-dispatcher";

    private record Actors(ActorRef<Peer.Command> actor, PeerChannel stream, PeerChannel pipeline) {}

    final PeerContext context;
    private final ActorSystem<?> system;
    private final Dialer dialer;
    final ActorRef<ReachabilityMonitor.Command> reachabilityMonitor;
    /** Modified under the lock on {@code this}, like all fields below. */
    private final Map<Long, Actors> peers = new ConcurrentHashMap<>();

    private final Set<PeerConnection> accepted = new LinkedHashSet<>();
    private volatile Hello hello;
    private long spawned;
    private boolean stopped;

    TcpTransport(
            Hello hello,
            PeerContext context,
            ActorSystem<?> system,
            Dialer dialer,
            ActorRef<ReachabilityMonitor.Command> reachabilityMonitor) {
        this.hello = hello;
        this.context = context;
        this.system = system;
        this.dialer = dialer;
        this.reachabilityMonitor = reachabilityMonitor;
    }

    Hello hello() {
        return hello;
    }

    boolean isPeer(long memberId) {
        return peers.containsKey(memberId);
    }

    @Override
    public void send(PeerMessage message) {
        var peer = peers.get(message.to());
        if (peer == null) context.metrics().sendFailed(message.to());
        else if (message.usesPipeline()) peer.pipeline().send(message);
        else peer.stream().send(message);
    }

    @Override
    public boolean mayHaveLost(long memberId, long sinceNanos) {
        var peer = peers.get(memberId);
        return peer == null
                || peer.stream().mayHaveLost(sinceNanos)
                || peer.pipeline().mayHaveLost(sinceNanos);
    }

    @Override
    public synchronized void members(Collection<PeerAddress> members) {
        var removed = new HashSet<>(peers.keySet());
        for (var member : members) {
            if (member.memberId() != hello.getMemberId()) continue;
            hello = hello.toBuilder()
                    .clearPeerUrls()
                    .addAllPeerUrls(member.peerUrls())
                    .build();
        }
        for (var member : members) {
            removed.remove(member.memberId());
            var peer = peers.get(member.memberId());
            if (peer == null) spawn(member);
            else peer.actor().tell(new Peer.SetUrls(PeerUrl.parseAll(member.peerUrls())));
        }
        removed.forEach(this::stop);
        reachabilityMonitor.tell(new ReachabilityMonitor.Members(members));
    }

    @Override
    public synchronized void introduce(PeerAddress member) {
        if (!peers.containsKey(member.memberId()) && peers.size() < MAX_PEERS) {
            spawn(new PeerAddress(member.memberId(), List.of()));
        }
        var peer = peers.get(member.memberId());
        if (peer != null) peer.actor().tell(new Peer.SetFoundUrls(PeerUrl.parseAll(member.peerUrls())));
    }

    @Override
    public void leader(long memberId) {
        reachabilityMonitor.tell(new ReachabilityMonitor.LeaderChanged(memberId));
    }

    /** Spawns a system actor, so that it outlives the member's actors and sends their last messages. */
    <T> ActorRef<T> spawn(Behavior<T> behavior, String name, Props props) {
        var actor = system.systemActorOf(
                Supervision.restartOnFailure(behavior, context.environment().failpoints()),
                name + "-" + ++spawned,
                props.withDispatcherFromConfig(DISPATCHER));
        context.listener().onActorStarted(actor);
        return actor;
    }

    @Override
    public Future<?> schedule(Clock clock, Duration delay, Runnable task) {
        try {
            return dialer.io().eventLoop.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException closed) {
            return PeerTransport.super.schedule(clock, delay, task);
        }
    }

    private void spawn(PeerAddress member) {
        long id = member.memberId();
        if (stopped || id == hello.getMemberId()) return;
        // Not before the first peer, because a single member has no thread switch to save.
        var thread = dialer.io().eventLoop.next();
        var loop = new EventLoop(thread, thread::inEventLoop);
        EventLoopSetup.of(system.classicSystem().settings()).assign(DISPATCHER, () -> loop);
        var config = system.settings().config();
        var stream = new PeerChannel(id, "stream", config, context, this);
        var pipeline = new PeerChannel(id, "pipeline", config, context, this);
        var link = new Peer.Link(id, stream, pipeline, this);
        var peer = spawn(Peer.create(link, PeerUrl.parseAll(member.peerUrls())), "peer", Props.empty());
        peers.put(id, new Actors(peer, stream, pipeline));
        for (var connection : accepted) {
            if (connection.remote.getMemberId() == id) peer.tell(new Peer.Accepted(connection));
        }
    }

    private CompletableFuture<Done> stop(long id) {
        var actors = Objects.requireNonNull(peers.remove(id));
        return CompletableFuture.allOf(
                        stop(actors.stream().actor, PeerChannel.Stop::new),
                        stop(actors.pipeline().actor, PeerChannel.Stop::new))
                .thenCompose(written -> stop(actors.actor(), Peer.Stop::new));
    }

    private <T> CompletableFuture<Done> stop(ActorRef<T> actor, Function<ActorRef<Done>, T> request) {
        context.listener().onActorStopping(actor);
        return Ask.ask(actor, request::apply, PeerIo.HANDSHAKE_TIMEOUT, system.scheduler());
    }

    /** Completes when the messages sent so far have been handed to the event loop. Later ones are dropped. */
    synchronized CompletableFuture<Void> stop() {
        stopped = true;
        return CompletableFuture.allOf(
                List.copyOf(peers.keySet()).stream().map(this::stop).toArray(CompletableFuture<?>[]::new));
    }

    /** Takes over a connection whose request has the right incarnation and receiver. Event loop only. */
    synchronized void accept(Channel channel, OpenChannel request) {
        var response = HandshakeResponse.newBuilder().setResponder(hello).build();
        var connection = PeerConnection.of(channel, request.getSender(), request.getType(), response, context);
        accepted.add(connection);
        connection.onClosed(() -> {
            synchronized (this) {
                accepted.remove(connection);
            }
        });
        var peer = peers.get(request.getSender().getMemberId());
        if (peer != null) {
            peer.actor().tell(new Peer.Accepted(connection));
            return;
        }
        connection.accept();
        var unknown = accepted.stream()
                .filter(other -> !peers.containsKey(other.remote.getMemberId()))
                .toList();
        if (unknown.size() > MAX_UNKNOWN) unknown.getFirst().close("too many unknown members");
    }

    CompletableFuture<PeerConnection> dial(long memberId, PeerUrl url, ChannelType type) {
        var request = HandshakeRequest.newBuilder()
                .setOpenChannel(OpenChannel.newBuilder()
                        .setSender(hello)
                        .setTo(memberId)
                        .setType(type))
                .build();
        return dialer.dial(url, request, PeerIo.HANDSHAKE_TIMEOUT, () -> {}, (channel, response) -> {
            var responder = response.getResponder();
            if (responder.getMemberId() != memberId || responder.getIncarnationId() != hello.getIncarnationId()) {
                throw new IllegalArgumentException("another member has responded");
            }
            if (context.outdated().contains(responder)) {
                throw new IllegalArgumentException(OutdatedPeers.describe(responder));
            }
            return PeerConnection.of(channel, responder, type, null, context);
        });
    }
}
