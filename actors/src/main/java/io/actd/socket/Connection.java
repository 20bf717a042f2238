package io.actd.socket;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Cancellable;
import org.apache.pekko.util.ByteString;
import org.jspecify.annotations.Nullable;

/** A TCP connection. It reads only on demand, and holds no bytes of its own. Thread-safe. */
public final class Connection {
    /** Holds bytes only during one read or write. */
    private static final ThreadLocal<ByteBuffer> BUFFER =
            ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(128 << 10));

    private final SocketChannel channel;
    private final InetSocketAddress client;
    private final Poller poller;
    private final SelectionKey key;
    private final CompletableFuture<Done> clientLeft = new CompletableFuture<>();
    private final CompletableFuture<Done> closed = new CompletableFuture<>();

    /** Null while no bytes are wanted. Guarded by this. */
    private @Nullable Consumer<ByteString> reader;

    private volatile Runnable writer = () -> {};
    private volatile long readNanos = System.nanoTime();
    private volatile long movedNanos = readNanos;
    private volatile @Nullable Cancellable idleTimer;

    Connection(SocketChannel channel, InetSocketAddress client, Poller poller) throws IOException {
        this.channel = channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        this.client = client;
        this.poller = poller;
        this.key = poller.register(channel, this::onReady);
    }

    /**
     * Begins to connect. If that fails later, the connection is {@link #closed}.
     *
     * @param whenConnected runs on this thread or in the poller's task; nothing may be read or written before
     */
    public static Connection dial(ActorSystem system, InetSocketAddress server, Consumer<Connection> whenConnected)
            throws IOException {
        var poller = Poller.of(system);
        var channel = SocketChannel.open();
        try {
            var connection = new Connection(channel, server, poller);
            connection.writer = () -> whenConnected.accept(connection);
            if (channel.connect(server)) whenConnected.accept(connection);
            else poller.await(connection.key, SelectionKey.OP_CONNECT);
            return connection;
        } catch (IOException | RuntimeException e) {
            poller.close(channel);
            throw e;
        }
    }

    /** The address of the other side. */
    public InetSocketAddress client() {
        return client;
    }

    /** Completed when the client has closed its side, or the connection has ended. */
    public CompletionStage<Done> clientLeft() {
        return clientLeft;
    }

    /** Completed when the connection has ended; with the reason, if it was reset. */
    public CompletionStage<Done> closed() {
        return closed;
    }

    /**
     * Asks for the next bytes. If the connection ends first, they never come.
     *
     * @param reader runs in the poller's task; gets no bytes if the client has closed its side
     */
    public synchronized void read(Consumer<ByteString> reader) {
        this.reader = reader;
        poller.await(key, SelectionKey.OP_READ);
    }

    private void onReady(SelectionKey ready) {
        if (ready.isConnectable()) {
            finishConnecting();
            return;
        }
        if (ready.isWritable()) {
            ready.interestOpsAnd(~SelectionKey.OP_WRITE);
            writer.run();
        }
        var wanting = ready.isReadable() ? takeReader() : null;
        if (wanting != null) readFor(wanting);
    }

    private void finishConnecting() {
        try {
            if (!channel.finishConnect()) return;
            key.interestOps(0);
            writer.run();
        } catch (IOException e) {
            reset(e);
        }
    }

    /** The poller goes on waiting for this socket after a read: usually the next bytes are wanted before they come. */
    private synchronized @Nullable Consumer<ByteString> takeReader() {
        var wanting = reader;
        reader = null;
        if (wanting == null) key.interestOpsAnd(~SelectionKey.OP_READ);
        return wanting;
    }

    private void readFor(Consumer<ByteString> wanting) {
        readNanos = System.nanoTime();
        movedNanos = readNanos;
        try {
            var buffer = BUFFER.get().clear();
            int count = channel.read(buffer);
            if (count == 0) read(wanting);
            else wanting.accept(ByteString.fromByteBuffer(buffer.flip()));
            if (count < 0) clientLeft.complete(Done.getInstance());
        } catch (IOException e) {
            reset(e);
        }
    }

    /**
     * Writes as many bytes as the socket takes, and returns the rest. One thread at a time.
     *
     * @param whenWritable runs in the poller's task when the socket takes more of that rest
     */
    public ByteString write(ByteString bytes, Runnable whenWritable) {
        var rest = writeSome(bytes);
        if (!rest.isEmpty()) awaitRoom(whenWritable);
        return rest;
    }

    private void awaitRoom(Runnable whenWritable) {
        writer = whenWritable;
        poller.await(key, SelectionKey.OP_WRITE);
    }

    private ByteString writeSome(ByteString bytes) {
        movedNanos = System.nanoTime();
        var rest = bytes;
        try {
            while (!rest.isEmpty()) {
                var buffer = BUFFER.get().clear();
                rest.copyToBuffer(buffer);
                rest = rest.drop(channel.write(buffer.flip()));
                if (buffer.hasRemaining()) break;
            }
        } catch (IOException e) {
            reset(e);
        }
        return rest;
    }

    /**
     * Copies all bytes between this connection and the other, in the poller's task. A connection is closed after its last byte.
     *
     * @param first bytes that were read from this connection already
     */
    public void relay(ByteString first, Connection other) {
        pass(first, other);
        other.pass(ByteString.emptyByteString(), this);
    }

    private void pass(ByteString bytes, Connection to) {
        var rest = to.writeSome(bytes);
        if (!rest.isEmpty()) to.awaitRoom(() -> pass(rest, to));
        else
            read(next -> {
                if (next.isEmpty()) close();
                else pass(next, to);
            });
    }

    /** Runs a step of this connection on the default dispatcher. If the step throws, the connection is reset. */
    public void execute(ActorSystem system, Runnable step) {
        system.dispatcher().execute(() -> {
            try {
                step.run();
            } catch (RuntimeException e) {
                reset(e);
                throw e;
            }
        });
    }

    /** Resets the connection with a {@link TimeoutException} when no byte has moved for that time. */
    public void resetWhenIdle(Duration time, ActorSystem system) {
        resetAfter(time, () -> movedNanos, system);
    }

    /** As {@link #resetWhenIdle}, but only bytes that were read count. */
    public void resetWhenSilent(Duration time, ActorSystem system) {
        resetAfter(time, () -> readNanos, system);
    }

    private void resetAfter(Duration time, LongSupplier sinceNanos, ActorSystem system) {
        var left = time.minusNanos(System.nanoTime() - sinceNanos.getAsLong());
        if (!left.isPositive()) {
            reset(new TimeoutException("the connection was idle"));
            return;
        }
        var timer =
                system.scheduler().scheduleOnce(left, () -> resetAfter(time, sinceNanos, system), system.dispatcher());
        idleTimer = timer;
        if (closed.isDone()) timer.cancel();
    }

    /** Ends the connection, and drops the bytes that the system has not sent yet. */
    public void reset(Throwable reason) {
        try {
            channel.setOption(StandardSocketOptions.SO_LINGER, 0);
        } catch (IOException endedAlready) {
            // then there is nothing to drop
        }
        closed.completeExceptionally(reason);
        close();
    }

    /** Ends the connection. The system still sends the bytes that it has taken. */
    public void close() {
        poller.close(channel);
        clientLeft.complete(Done.getInstance());
        closed.complete(Done.getInstance());
        var timer = idleTimer;
        if (timer != null) timer.cancel();
    }
}
