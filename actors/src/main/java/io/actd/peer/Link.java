package io.actd.peer;

import io.actd.socket.Connection;
import io.actd.socket.Wire;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.DeadLetterSuppression;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.io.Dns;
import org.apache.pekko.io.dns.DnsProtocol;
import org.apache.pekko.pattern.Patterns;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * The Stream channel to one peer: writes packets to a connection of its own, which that peer's {@link PeerPort} reads (ADR 15).
 *
 * <p>While there is no such connection, packets go by Artery. So members of older versions are reached, and {@link LossWatch} reports
 * the packets for a peer that is down. A packet on a new connection may overtake those that Artery still holds.
 */
final class Link extends AbstractMatchingBehavior<Link.Command> {
    /** Twice what a leader has under way to one peer. {@link Outbox} bounds the bytes. */
    static final int MOST_WAITING = 1024;

    private static final Duration PAUSE = Duration.ofMillis(500);

    /** Messages about the connection. They may come after the link has ended, which needs no line in the log. */
    sealed interface Own extends Command, DeadLetterSuppression {}

    sealed interface Command permits Outbox.Posted, Own {}

    enum Order implements Own {
        DIAL,
        FLUSH,
        /** Ends the link, after the packets that were posted before. */
        CLOSE
    }

    private record Resolved(DnsProtocol.Resolved host) implements Own {}

    /** The peer takes packets on this connection. */
    private record Heard(Connection connection, Wire wire) implements Own {}

    private record Ended(@Nullable Throwable reason) implements Own {}

    private final ActorRef<Command> self;
    private final ActorSystem system;
    private final PeerUrl peer;
    private final ActorRef<Outbox.Posted> artery;
    private final PeerListener listener;
    private final @Nullable SSLEngineProvider tls;

    /** Packets that wait for room in the socket. */
    private final Queue<Outbox.Posted> waiting = new ArrayDeque<>();

    /** Null between two attempts. */
    private @Nullable Connection connection;

    /** Null until the peer was heard on the connection. */
    private @Nullable Wire wire;

    /** The member to which the connection has carried a packet; 0 if none. */
    private long receiver;

    private Link(ActorContext<Command> context, PeerUrl peer, ActorRef<Outbox.Posted> artery, PeerListener listener) {
        super(context);
        this.self = context.getSelf();
        this.system = context.getSystem().classicSystem();
        this.peer = peer;
        this.artery = artery;
        this.listener = listener;
        this.tls = PeerPort.tls(system);
        self.tell(Order.DIAL);
    }

    /**
     * An exception costs the packet at hand, no more.
     *
     * @param artery the peer's inbox
     */
    static Behavior<Command> create(PeerUrl peer, ActorRef<Outbox.Posted> artery, PeerListener listener) {
        return Behaviors.supervise(Behaviors.<Command>setup(context -> new Link(context, peer, artery, listener)))
                .onFailure(SupervisorStrategy.resume());
    }

    @Override
    public Behavior<Command> onMessage(Command command) {
        switch (command) {
            case Outbox.Posted posted -> onPosted(posted);
            case Order.FLUSH -> flush();
            case Order.DIAL -> resolve();
            case Resolved resolved -> connect(resolved.host());
            case Heard heard -> onHeard(heard);
            case Ended ended -> onEnded(ended.reason());
            case Order.CLOSE -> {
                waiting.forEach(artery::tell);
                return Behaviors.stopped();
            }
        }
        return this;
    }

    @Override
    public Behavior<Command> onSignal(Signal signal) {
        if (signal instanceof PostStop && connection != null) connection.close();
        return this;
    }

    private void onPosted(Outbox.Posted posted) {
        if (wire == null) artery.tell(posted);
        else if (waiting.size() < MOST_WAITING) waiting.add(posted);
        else getContext().getSystem().deadLetters().tell(posted);
        flush();
    }

    private void flush() {
        while (wire != null && !waiting.isEmpty() && wire.isDrained()) {
            var packet = waiting.remove().leaves();
            receiver = packet.to();
            wire.write(frame(packet));
        }
    }

    static ByteString frame(Packet packet) {
        int length = packet.bytes();
        var frame = ByteBuffer.allocate(Integer.BYTES + length).putInt(length);
        Layout.write(packet, frame);
        return ByteString.fromArrayUnsafe(frame.array());
    }

    private void resolve() {
        var answer = Patterns.ask(Dns.get(system).manager(), DnsProtocol.resolve(peer.host()), PeerPort.SILENCE);
        getContext()
                .pipeToSelf(
                        answer,
                        (found, failure) ->
                                found instanceof DnsProtocol.Resolved host ? new Resolved(host) : new Ended(failure));
    }

    private void connect(DnsProtocol.Resolved host) {
        try {
            connection = Connection.dial(system, new InetSocketAddress(host.address(), peer.port()), this::greet);
            connection.resetWhenSilent(PeerPort.SILENCE, system);
            connection.closed().whenComplete((done, reason) -> self.tell(new Ended(reason)));
        } catch (IOException | IllegalArgumentException e) {
            onEnded(e); // Artery meets the same failure, and logs it
        }
    }

    /** Runs outside of the actor. */
    private void greet(Connection opened) {
        opened.write(PeerPort.GREETING, () -> {});
        opened.read(answer -> opened.execute(system, () -> {
            if (!answer.startsWith(PeerPort.GREETING, 0)) {
                opened.close();
                return;
            }
            var engine = tls == null ? null : tls.createClientSSLEngine(peer.host(), peer.port());
            Wire.start(opened, answer.drop(PeerPort.GREETING.length()), engine, system, new Beats(opened));
        }));
    }

    /** Runs outside of the actor. The first beat says that the peer has accepted this member's certificate. */
    private final class Beats implements Wire.Handler {
        private final Connection connection;
        private @Nullable Wire unheard;

        Beats(Connection connection) {
            this.connection = connection;
        }

        @Override
        public void onOpen(Wire wire) {
            unheard = wire;
        }

        @Override
        public void onBytes(ByteString beats) {
            if (unheard != null) self.tell(new Heard(connection, unheard));
            unheard = null;
        }

        @Override
        public void onDrained() {
            self.tell(Order.FLUSH);
        }
    }

    private void onHeard(Heard heard) {
        if (heard.connection() != connection) return;
        wire = heard.wire();
        getContext()
                .getLog()
                .atInfo()
                .addKeyValue("remote-peer-address", peer.authority())
                .log("established TCP streaming connection with remote peer");
    }

    private void onEnded(@Nullable Throwable reason) {
        if (wire != null)
            getContext()
                    .getLog()
                    .atWarn()
                    .addKeyValue("remote-peer-address", peer.authority())
                    .addKeyValue("error", reason == null ? "EOF" : String.valueOf(reason.getMessage()))
                    .log("lost TCP streaming connection with remote peer");
        if (receiver != 0) listener.lost(receiver);
        connection = null;
        wire = null;
        receiver = 0;
        waiting.forEach(artery::tell);
        waiting.clear();
        getContext().scheduleOnce(PAUSE, self, Order.DIAL);
    }
}
