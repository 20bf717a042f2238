package io.actd.socket;

import java.io.IOException;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Connection} that is read without pause, with TLS or without. It keeps the bytes that the socket does not take at once.
 * Every failure resets the connection. Thread-safe.
 */
public final class Wire {
    /** A writer waits for {@link #isDrained}, so only a peer that asks for TLS records and never reads them gets this far. */
    private static final int MOST_UNSENT_BYTES = 4 << 20;

    /** Called on the default dispatcher. An {@link IOException} resets the connection. */
    public interface Handler {
        /** The handshake is complete. Called once, before any bytes. */
        void onOpen(Wire wire) throws IOException;

        /** The next bytes, decrypted. Called in order. */
        void onBytes(ByteString bytes) throws IOException;

        /** The socket has taken the bytes that it had refused. May run beside {@link #onBytes}. */
        default void onDrained() {}
    }

    private final Connection connection;
    private final ActorSystem system;
    private final Handler handler;

    /** Only the reading task uses it. */
    private boolean open;

    // Guarded by this.
    private final @Nullable Tls tls;
    private ByteString unsent = ByteString.emptyByteString();
    private boolean socketIsFull;

    private Wire(Connection connection, @Nullable SSLEngine engine, ActorSystem system, Handler handler) {
        this.connection = connection;
        this.system = system;
        this.handler = handler;
        this.tls = engine == null ? null : new Tls(engine, record -> unsent = unsent.concat(record));
    }

    /**
     * Begins the handshake, and reads until the connection ends.
     *
     * @param first bytes that were read from the connection already
     * @param engine null for no TLS
     */
    public static void start(
            Connection connection, ByteString first, @Nullable SSLEngine engine, ActorSystem system, Handler handler) {
        new Wire(connection, engine, system, handler).takeLater(first);
    }

    private void takeLater(ByteString bytes) {
        connection.execute(system, () -> take(bytes));
    }

    private void take(ByteString bytes) {
        try {
            var plain = tls == null ? bytes : decrypt(tls, bytes);
            if (!open && (tls == null || !plain.isEmpty() || !tls.isHandshaking())) {
                open = true;
                handler.onOpen(this);
            }
            if (!plain.isEmpty()) handler.onBytes(plain);
            connection.read(this::onRead);
        } catch (IOException e) {
            connection.reset(e);
        }
    }

    private void onRead(ByteString bytes) {
        if (bytes.isEmpty()) connection.close();
        else takeLater(bytes);
    }

    private synchronized ByteString decrypt(Tls tls, ByteString bytes) throws IOException {
        var plain = tls.decrypt(bytes);
        flush();
        if (unsent.length() > MOST_UNSENT_BYTES) throw new IOException("the other side does not read");
        return plain;
    }

    /** Sends up to 2 MiB. Only while {@link #isDrained}, and after {@link Handler#onOpen}. */
    public synchronized void write(ByteString bytes) {
        try {
            if (tls == null) unsent = unsent.concat(bytes);
            else tls.encrypt(bytes);
            flush();
        } catch (SSLException e) {
            connection.reset(e);
        }
    }

    /** Whether the socket has taken all bytes. If not, {@link Handler#onDrained} follows, or the connection ends. */
    public synchronized boolean isDrained() {
        return unsent.isEmpty();
    }

    private void flush() {
        if (socketIsFull || unsent.isEmpty()) return;
        unsent = connection.write(unsent, () -> connection.execute(system, this::onWritable));
        socketIsFull = !unsent.isEmpty();
    }

    private void onWritable() {
        synchronized (this) {
            socketIsFull = false;
            flush();
            if (socketIsFull) return;
        }
        handler.onDrained();
    }
}
