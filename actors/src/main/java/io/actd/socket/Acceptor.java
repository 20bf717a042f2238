package io.actd.socket;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A listening socket. While it has its most connections, further clients wait in the system's backlog. Thread-safe. */
public final class Acceptor {
    private static final Logger log = LoggerFactory.getLogger(Acceptor.class);

    /** After a failure. The usual one is that the process may open no more files. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    /** In one poll, so that the open connections get their turn. */
    private static final int MOST_AT_ONCE = 16;

    private final ActorSystem system;
    private final Poller poller;
    private final ServerSocketChannel channel;
    private final SelectionKey key;
    private final InetSocketAddress address;
    private final Consumer<Connection> server;

    /** How many more connections may be open. Guarded by this. */
    private int room;

    /**
     * Binds the address, and begins to accept.
     *
     * @param server takes each connection, in the poller's task
     */
    public Acceptor(
            ActorSystem system, InetSocketAddress wanted, int mostConnections, int backlog, Consumer<Connection> server)
            throws IOException {
        this.system = system;
        this.poller = Poller.of(system);
        this.server = server;
        this.room = mostConnections;
        this.channel = ServerSocketChannel.open();
        try {
            channel.socket().bind(wanted, backlog);
            this.address = (InetSocketAddress) channel.getLocalAddress();
            this.key = poller.register(channel, ready -> accept());
        } catch (IOException e) {
            poller.close(channel);
            throw e;
        }
        resume();
    }

    /** With the port that the system chose, if port 0 was asked for. */
    public InetSocketAddress address() {
        return address;
    }

    private synchronized void accept() {
        try {
            for (int i = 0; i < MOST_AT_ONCE && room > 0; i++) {
                var accepted = channel.accept();
                if (accepted == null) return;
                serve(accepted);
            }
            if (room == 0) key.interestOps(0);
        } catch (IOException e) {
            if (!channel.isOpen()) return;
            log.atWarn().addKeyValue("error", e.getMessage()).log("a connection could not be accepted");
            key.interestOps(0);
            system.scheduler().scheduleOnce(PAUSE, this::resume, system.dispatcher());
        }
    }

    private void serve(SocketChannel accepted) {
        try {
            var connection = new Connection(accepted, (InetSocketAddress) accepted.getRemoteAddress(), poller);
            room--;
            connection.closed().whenComplete((done, failure) -> onClosed());
            server.accept(connection);
        } catch (IOException endedAlready) {
            poller.close(accepted);
        }
    }

    private synchronized void onClosed() {
        if (room++ == 0) resume();
    }

    private void resume() {
        poller.await(key, SelectionKey.OP_ACCEPT);
    }

    /** Completed when the port is free. Open connections go on. */
    public CompletionStage<Done> unbind() {
        poller.close(channel);
        return poller.released();
    }
}
