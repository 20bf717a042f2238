package io.actd.socket;

import java.nio.ByteBuffer;
import java.util.function.Consumer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;
import org.apache.pekko.util.ByteString;

/** Feeds the {@link SSLEngine} of one connection. One thread at a time. */
final class Tls {
    private final SSLEngine engine;
    private final Consumer<ByteString> toSocket;
    private ByteBuffer record;

    /** The beginning of a record. The engine refuses records that are too long. */
    private ByteString incomplete = ByteString.emptyByteString();

    private boolean begun;

    /** @param toSocket gets the records for the other side, in order */
    Tls(SSLEngine engine, Consumer<ByteString> toSocket) {
        this.engine = engine;
        this.toSocket = toSocket;
        this.record = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
    }

    boolean isHandshaking() {
        return engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING;
    }

    /** Returns the plain text of all complete records. The first call begins the handshake. */
    ByteString decrypt(ByteString bytes) throws SSLException {
        if (!begun) engine.beginHandshake();
        begun = true;
        var in = ByteBuffer.wrap(incomplete.concat(bytes).toArrayUnsafe());
        var plain = ByteString.emptyByteString();
        while (true) {
            switch (engine.getHandshakeStatus()) {
                case NEED_TASK -> engine.getDelegatedTask().run();
                case NEED_WRAP -> wrap(ByteBuffer.allocate(0));
                default -> {
                    var status = engine.unwrap(in, emptyRecord()).getStatus();
                    if (status == Status.BUFFER_UNDERFLOW) {
                        incomplete = ByteString.fromByteBuffer(in);
                        return plain;
                    }
                    if (status != Status.OK) throw new SSLException("reading a record: " + status);
                    plain = plain.concat(ByteString.fromByteBuffer(record.flip()));
                }
            }
        }
    }

    /** Only after the handshake. */
    void encrypt(ByteString plain) throws SSLException {
        var in = ByteBuffer.wrap(plain.toArrayUnsafe());
        while (in.hasRemaining()) wrap(in);
    }

    private void wrap(ByteBuffer plain) throws SSLException {
        var result = engine.wrap(plain, emptyRecord());
        boolean stuck = result.bytesProduced() == 0 && result.getHandshakeStatus() != HandshakeStatus.FINISHED;
        if (result.getStatus() != Status.OK || stuck) throw new SSLException("writing a record: " + result);
        toSocket.accept(ByteString.fromByteBuffer(record.flip()));
    }

    /** A handshake may raise the size of records. */
    private ByteBuffer emptyRecord() {
        int size = engine.getSession().getPacketBufferSize();
        if (record.capacity() < size) record = ByteBuffer.allocate(size);
        return record.clear();
    }
}
