package io.actd.peer;

import io.actd.socket.Acceptor;
import io.actd.socket.Connection;
import io.actd.socket.Wire;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.remote.RemoteActorRefProvider;
import org.apache.pekko.remote.artery.ArteryTransport;
import org.apache.pekko.remote.artery.tcp.SSLEngineProvider;
import org.apache.pekko.remote.artery.tcp.SSLEngineProviderSetup;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * Takes the connections of other members. It reads those of their {@link Link}s itself, and passes all others on to Artery, which
 * listens on loopback (ADR 15).
 *
 * <pre>
 *   Link                     PeerPort
 *     ── "actd" ───────────────▶
 *     ◀──────────────── "actd" ──
 *     ◀─── handshake of TLS ───▶     if the peer URLs are https
 *     ◀───────────────── beat ──     one byte, at once and then every second
 *     ── length, packet ───────▶     the length has four bytes, the most significant first
 * </pre>
 */
public final class PeerPort {
    /** Shorter than Artery's greeting and a header of TLS: members of older versions wait for more, and log nothing. */
    static final ByteString GREETING = ByteString.fromString("actd");

    /** A link that hears no beat for so long connects anew. */
    static final Duration SILENCE = Duration.ofSeconds(5);

    /** Each may hold one incomplete packet. */
    static final int MOST_LINKS = 32;

    private static final ByteString BEAT = ByteString.fromString(".");
    private static final Duration BETWEEN_BEATS = Duration.ofSeconds(1);
    private static final String LOOPBACK = "127.0.0.1";
    private static final int BACKLOG = 128;

    private final ActorSystem system;
    private final Consumer<Packet> inbox;
    private final InetSocketAddress artery;
    private final @Nullable SSLEngineProvider tls;
    private final Crowd<Connection> silent =
            new Crowd<>(BoundedFraming.MOST_SILENT_CONNECTIONS, "too many connections are silent", Connection::close);
    private final Crowd<Connection> links =
            new Crowd<>(MOST_LINKS, "too many members are connected", Connection::close);

    PeerPort(ActorSystem system, Consumer<Packet> inbox) {
        this.system = system;
        this.inbox = inbox;
        this.tls = tls(system);
        var provider = (RemoteActorRefProvider) ((ExtendedActorSystem) system).provider();
        var bound = ((ArteryTransport) provider.transport()).bindAddress();
        this.artery = new InetSocketAddress(LOOPBACK, bound.address().getPort().orElseThrow());
    }

    /** The URL at which Artery must listen behind a peer port; see {@link PeerConfig#of}. */
    public static String arteryUrl(boolean tls) {
        return (tls ? "https://" : "http://") + LOOPBACK + ":0";
    }

    /** The TLS of Artery, which links use too. Null if the peer URLs are {@code http}. */
    static @Nullable SSLEngineProvider tls(ActorSystem system) {
        if (system.settings()
                .config()
                .getString("pekko.remote.artery.transport")
                .equals("tcp")) return null;
        var setup = system.settings().setup().get(SSLEngineProviderSetup.class).orElseThrow();
        return setup.sslEngineProvider().apply((ExtendedActorSystem) system);
    }

    /** Listens at this address until the actor system ends. */
    public void listen(InetSocketAddress address) throws IOException {
        new Acceptor(system, address, Integer.MAX_VALUE, BACKLOG, this::serve);
    }

    private void serve(Connection connection) {
        silent.add(connection);
        connection.closed().whenComplete((done, reason) -> silent.remove(connection));
        connection.read(first -> connection.execute(system, () -> {
            if (first.isEmpty()) connection.close();
            else if (first.equals(GREETING)) serveLink(connection);
            else passOn(connection, first);
        }));
    }

    /** The connection counts as silent until Artery has it. There {@link BoundedFraming} limits it. */
    private void passOn(Connection connection, ByteString first) {
        try {
            var inner = Connection.dial(system, artery, connected -> {
                silent.remove(connection);
                connection.relay(first, connected);
            });
            connection.closed().whenComplete((done, reason) -> inner.close());
            inner.closed().whenComplete((done, reason) -> connection.close());
        } catch (IOException e) {
            connection.reset(e);
        }
    }

    private void serveLink(Connection connection) {
        connection.write(GREETING, () -> {});
        var from = connection.client();
        var engine = tls == null ? null : tls.createServerSSLEngine(from.getHostString(), from.getPort());
        Wire.start(connection, ByteString.emptyByteString(), engine, system, new Frames(connection, engine));
    }

    /** Cuts the bytes of a link into packets. */
    private final class Frames implements Wire.Handler {
        private final Connection connection;
        private final @Nullable SSLEngine engine;
        private final ByteBuffer length = ByteBuffer.allocate(Integer.BYTES);

        /** Null while the length is incomplete. */
        private @Nullable ByteBuffer packet;

        Frames(Connection connection, @Nullable SSLEngine engine) {
            this.connection = connection;
            this.engine = engine;
        }

        @Override
        public void onOpen(Wire wire) throws IOException {
            if (tls != null && engine != null) {
                var refusal = tls.verifyServerSession(connection.client().getHostString(), engine.getSession());
                if (refusal.isDefined()) throw new IOException(refusal.get());
            }
            silent.remove(connection);
            links.add(connection);
            Runnable beat = () -> {
                if (wire.isDrained()) wire.write(BEAT);
            };
            beat.run();
            var beats =
                    system.scheduler().scheduleWithFixedDelay(BETWEEN_BEATS, BETWEEN_BEATS, beat, system.dispatcher());
            connection.closed().whenComplete((done, reason) -> {
                beats.cancel();
                links.remove(connection);
            });
        }

        @Override
        public void onBytes(ByteString bytes) throws IOException {
            var unread = bytes;
            while (!unread.isEmpty()) {
                var filling = packet == null ? length : packet;
                unread = unread.drop(unread.copyToBuffer(filling));
                if (filling.hasRemaining()) return;
                if (packet == null) beginPacket();
                else deliver(packet);
            }
        }

        private void beginPacket() throws IOException {
            int bytes = length.getInt(0);
            length.clear();
            if (bytes <= 0 || bytes > Packet.MAX_BYTES) {
                inbox.accept(new Packet.Unreadable("a wrong length"));
                throw new IOException("a packet has a wrong length");
            }
            packet = ByteBuffer.allocate(bytes);
        }

        private void deliver(ByteBuffer complete) {
            packet = null;
            inbox.accept(Reading.read(complete.flip()));
        }
    }
}
