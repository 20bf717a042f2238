package io.actd.actors.peer;

import io.actd.actors.api.Ask;
import io.actd.actors.supervision.Supervision;
import io.actd.protocol.peer.PeerProto.ChannelType;
import io.actd.protocol.peer.PeerProto.HandshakeRequest;
import io.actd.protocol.peer.PeerProto.HandshakeRequest.OpenChannel;
import io.actd.protocol.peer.PeerProto.HandshakeResponse;
import io.actd.protocol.peer.PeerProto.Hello;
import io.netty.channel.Channel;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.DispatcherSelector;

/**
 * Keeps a {@link Peer} actor for each peer, by member ID, and passes it messages and accepted connections. Thread-safe.
 *
 * <p>A connection from an unknown member ID is read, because that member may have joined while this one was down.
 * Nothing is sent to it until it is {@linkplain #introduce introduced}.
 */
final class TcpTransport implements PeerTransport {
    /** With this many known peers, further introductions are ignored. */
    private static final int MAX_PEERS = 64;

    /** Connections from unknown member IDs, two for each of 32 members; a further one closes the oldest. */
    static final int MAX_UNKNOWN = 64;

    private final PeerContext context;
    private final ActorSystem<?> system;
    private final Dialer dialer;
    private final ActorRef<ReachabilityMonitor.Command> reachabilityMonitor;
    /** Modified under the lock on {@code this}, like all fields below. */
    private final Map<Long, ActorRef<Peer.Command>> peers = new ConcurrentHashMap<>();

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

    boolean wasRemoved(long memberId) {
        return context.listener().wasRemoved(memberId);
    }

    @Override
    public void send(PeerMessage message) {
        var peer = peers.get(message.to());
        if (peer == null) context.metrics().sendFailed(message.to());
        else peer.tell(new Peer.Send(message));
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
            else peer.tell(new Peer.SetUrls(PeerUrl.parseAll(member.peerUrls())));
        }
        removed.forEach(this::stop);
        reachabilityMonitor.tell(new ReachabilityMonitor.Members(members));
    }

    @Override
    public synchronized void introduce(PeerAddress member) {
        if (!peers.containsKey(member.memberId()) && peers.size() < MAX_PEERS)
            spawn(new PeerAddress(member.memberId(), List.of()));
        var peer = peers.get(member.memberId());
        if (peer != null) peer.tell(new Peer.SetFoundUrls(PeerUrl.parseAll(member.peerUrls())));
    }

    @Override
    public void leader(long memberId) {
        reachabilityMonitor.tell(new ReachabilityMonitor.LeaderChanged(memberId));
    }

    /** A system actor, so that it outlives the member's actors and sends their last messages. */
    private void spawn(PeerAddress member) {
        long id = member.memberId();
        if (stopped || id == hello.getMemberId()) return;
        var behavior = Peer.create(id, PeerUrl.parseAll(member.peerUrls()), context, this);
        var peer = system.systemActorOf(
                Supervision.restartOnFailure(behavior, context.environment().failpoints()),
                "peer-" + ++spawned,
                DispatcherSelector.fromConfig("actd.raft-dispatcher"));
        peers.put(id, peer);
        context.listener().onActorStarted(peer);
        for (var connection : accepted)
            if (connection.remote.getMemberId() == id) peer.tell(new Peer.Accepted(connection));
    }

    private CompletableFuture<Done> stop(long id) {
        var peer = peers.remove(id);
        context.listener().onActorStopping(peer);
        return Ask.ask(peer, Peer.Stop::new, PeerIo.HANDSHAKE_TIMEOUT, system.scheduler());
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
        connection.onClosed(() -> forget(connection));
        var peer = peers.get(request.getSender().getMemberId());
        if (peer != null) {
            peer.tell(new Peer.Accepted(connection));
            return;
        }
        connection.accept();
        var unknown = accepted.stream()
                .filter(other -> !peers.containsKey(other.remote.getMemberId()))
                .toList();
        if (unknown.size() > MAX_UNKNOWN) unknown.getFirst().close("too many unknown members");
    }

    private synchronized void forget(PeerConnection connection) {
        accepted.remove(connection);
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
            return PeerConnection.of(channel, responder, type, null, context);
        });
    }

    /** Called when a {@link Peer} starts to send to this process. */
    void onConnected(Hello process) {
        reachabilityMonitor.tell(new ReachabilityMonitor.Announced(process.getMemberId(), process.getArteryUrl()));
    }
}
