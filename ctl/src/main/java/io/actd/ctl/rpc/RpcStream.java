package io.actd.ctl.rpc;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One call: it sends messages, receives messages, and ends with a status. Two threads may send and receive. */
public final class RpcStream implements AutoCloseable {
    private static final int HEAD_BYTES = 5;
    /** Received messages that wait for the caller take at most this many bytes, or are a single message. */
    private static final int QUEUE_BYTES = 8 << 20;

    private static final int MESSAGE_OVERHEAD_BYTES = 64;

    private static final int HTTP_OK = 200;

    final int id;
    /** The number of bytes that may be sent now; guarded by the connection. */
    long window;
    /** The received bytes that are not yet confirmed to the server; guarded by the connection. */
    int taken;

    private final Http2 connection;
    private boolean alone;
    /** Messages as {@code byte[]}, and at the end an {@link RpcException} with the status, which may be OK. */
    private final BlockingQueue<Object> answers = new LinkedBlockingQueue<>();

    private final Semaphore room = new Semaphore(QUEUE_BYTES);
    private volatile boolean closed;

    private byte[] partial = {};
    private int partialBytes;
    private @Nullable RpcException ended;

    RpcStream(Http2 connection, int id, int window) {
        this.connection = connection;
        this.id = id;
        this.window = window;
    }

    /** Sends a message; {@code last} tells the server that no other follows. */
    public void send(Message message, boolean last) {
        var bytes = message.toByteArray();
        var framed = new byte[HEAD_BYTES + bytes.length];
        for (int i = 0; i < 4; i++) framed[1 + i] = (byte) (bytes.length >> (24 - 8 * i));
        System.arraycopy(bytes, 0, framed, HEAD_BYTES, bytes.length);
        connection.send(this, framed, last);
    }

    /** The next message; null when the call has succeeded. Throws {@link RpcException} if it failed, or after the time-out. */
    public <M extends Message> @Nullable M next(Parser<M> parser, long timeoutNanos) {
        try {
            if (ended == null) {
                var next = answers.poll(timeoutNanos, TimeUnit.NANOSECONDS);
                if (next instanceof byte[] message) {
                    room.release(weight(message));
                    return parser.parseFrom(message);
                }
                if (next == null) throw new RpcException(RpcException.DEADLINE_EXCEEDED, "context deadline exceeded");
                ended = (RpcException) next;
            }
            if (ended.code() == RpcException.OK) return null;
            throw ended;
        } catch (InterruptedException e) {
            throw new RpcException(RpcException.CANCELLED, "interrupted");
        } catch (InvalidProtocolBufferException e) {
            throw new RpcException(RpcException.UNKNOWN, "the answer can not be read: " + e.getMessage());
        }
    }

    private static int weight(byte[] message) {
        return Math.min(QUEUE_BYTES - MESSAGE_OVERHEAD_BYTES, message.length) + MESSAGE_OVERHEAD_BYTES;
    }

    /** Blocks the reader of the connection, and so the server, while the caller is behind. */
    private void offer(byte[] message) {
        if (closed) return;
        try {
            room.acquire(weight(message));
            answers.add(message);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    void data(byte[] bytes) {
        if (partialBytes + bytes.length > partial.length) {
            partial = Arrays.copyOf(partial, Math.max(partial.length * 2, partialBytes + bytes.length));
        }
        System.arraycopy(bytes, 0, partial, partialBytes, bytes.length);
        partialBytes += bytes.length;
        int at = 0;
        while (partialBytes - at >= HEAD_BYTES) {
            int length = (partial[at + 1] & 0xff) << 24
                    | (partial[at + 2] & 0xff) << 16
                    | (partial[at + 3] & 0xff) << 8
                    | (partial[at + 4] & 0xff);
            if (partialBytes - at - HEAD_BYTES < length) break;
            offer(Arrays.copyOfRange(partial, at + HEAD_BYTES, at + HEAD_BYTES + length));
            at += HEAD_BYTES + length;
        }
        if (at == 0) return;
        System.arraycopy(partial, at, partial, 0, partialBytes - at);
        partialBytes -= at;
    }

    void headers(Map<String, String> headers, boolean last) {
        var http = headers.get(":status");
        var code = headers.get("grpc-status");
        if (code != null) {
            end(new RpcException(Integer.parseInt(code), decoded(headers.getOrDefault("grpc-message", ""))));
        } else if (last || (http != null && Integer.parseInt(http) != HTTP_OK)) {
            end(new RpcException(RpcException.UNAVAILABLE, "the server answers with HTTP status " + http));
        }
    }

    /** Decodes percent-encoded UTF-8. */
    private static String decoded(String text) {
        if (text.indexOf('%') < 0) return text;
        return java.net.URLDecoder.decode(text.replace("+", "%2B"), java.nio.charset.StandardCharsets.UTF_8);
    }

    void end(RpcException status) {
        answers.add(status);
    }

    /** Marks this as the connection's only call: {@link #close} then also closes the connection. */
    RpcStream alone() {
        alone = true;
        return this;
    }

    /** Cancels the call if it has not ended. */
    @Override
    public void close() {
        if (!closed) {
            closed = true;
            room.release(QUEUE_BYTES); // the reader of the connection may be waiting
        }
        connection.cancel(this);
        if (alone) connection.close();
    }
}
