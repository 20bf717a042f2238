package io.actd.api.http2;

import io.actd.socket.Connection;
import org.apache.pekko.http.impl.engine.server.ServerTerminator;
import org.apache.pekko.stream.stage.GraphStageLogic;
import org.apache.pekko.util.ByteString;

/** Serves HTTP/2 without TLS, straight on the socket. The connection gets a stream and an actor only with its first streamed body. */
public final class SocketTransport implements Transport {
    private final Connection socket;
    private final Turns turns;
    private final Http2Connection connection;

    private ByteString unsent = ByteString.emptyByteString();
    private boolean reading;
    private boolean closing;

    private SocketTransport(Connection socket, Http2Settings settings) {
        this.socket = socket;
        this.turns = new Turns(settings.materializer(), this::onFailure);
        this.connection = new Http2Connection(settings, this, socket.client(), null);
    }

    /** Whether a connection without TLS that begins with these bytes speaks HTTP/2. No method of HTTP/1 begins with PRI. */
    public static boolean beginsWith(ByteString first) {
        return first.take(3).equals(FrameReader.PREFACE.take(3));
    }

    /**
     * Serves the socket until it ends.
     *
     * @param first the bytes that were read from it already
     */
    public static ServerTerminator serve(Connection socket, ByteString first, Http2Settings settings) {
        var transport = new SocketTransport(socket, settings);
        transport.execute(() -> transport.onStart(first));
        return transport.connection;
    }

    private void onStart(ByteString first) {
        socket.closed().whenComplete((done, reason) -> execute(this::onClosed));
        connection.onStart();
        connection.onBytes(first);
    }

    private void onBytes(ByteString bytes) {
        reading = false;
        if (bytes.isEmpty()) {
            connection.onEnd();
            close();
        } else {
            connection.onBytes(bytes);
        }
    }

    private void onWritable() {
        write(unsent);
        if (!isWritable()) return;
        if (closing) socket.close();
        else connection.flush();
    }

    private void onClosed() {
        connection.onEnd();
        turns.end();
    }

    private void onFailure(Throwable failure) {
        socket.reset(failure);
        connection.onEnd();
    }

    @Override
    public void execute(Runnable step) {
        turns.execute(step);
    }

    @Override
    public void read() {
        if (reading) return;
        reading = true;
        socket.read(bytes -> execute(() -> onBytes(bytes)));
    }

    @Override
    public boolean isWritable() {
        return unsent.isEmpty();
    }

    @Override
    public void write(ByteString bytes) {
        unsent = socket.write(bytes, () -> execute(this::onWritable));
    }

    @Override
    public void close() {
        closing = true;
        if (isWritable()) socket.close();
    }

    @Override
    public void reset(Throwable reason) {
        socket.reset(reason);
    }

    @Override
    public boolean requireStage() {
        return turns.requireStage();
    }

    @Override
    public GraphStageLogic stage() {
        return turns.stage();
    }
}
