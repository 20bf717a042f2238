package io.actd.actors.peer.pekkocluster;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.TrustManager;

/**
 * An engine that copies bytes unchanged, for peers without TLS. Its handshake and its closure send nothing. An unused
 * engine of the JDK supplies the settings and the empty session. Not thread-safe.
 */
final class PlaintextEngine extends ForwardingEngine {
    private boolean started;
    private boolean inboundDone;
    private boolean closing;
    private boolean outboundDone;

    PlaintextEngine() {
        super(unusedEngine());
    }

    private static SSLEngine unusedEngine() {
        try {
            var context = SSLContext.getInstance("TLS");
            context.init(null, new TrustManager[0], null);
            return context.createSSLEngine();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the JDK has no TLS", e);
        }
    }

    @Override
    public void beginHandshake() {}

    @Override
    public HandshakeStatus getHandshakeStatus() {
        return !started || closing != outboundDone ? HandshakeStatus.NEED_WRAP : HandshakeStatus.NOT_HANDSHAKING;
    }

    @Override
    public SSLEngineResult wrap(ByteBuffer[] sources, int offset, int length, ByteBuffer target) {
        if (closing) {
            started = true;
            outboundDone = true;
            return new SSLEngineResult(Status.CLOSED, getHandshakeStatus(), 0, 0);
        }
        int copied = 0;
        for (int i = offset; i < offset + length; i++) copied += copy(sources[i], target);
        return ok(copied);
    }

    @Override
    public SSLEngineResult unwrap(ByteBuffer source, ByteBuffer[] targets, int offset, int length) {
        if (inboundDone) return new SSLEngineResult(Status.CLOSED, getHandshakeStatus(), 0, 0);
        int copied = 0;
        for (int i = offset; i < offset + length; i++) copied += copy(source, targets[i]);
        if (copied > 0) return ok(copied);
        var status = source.hasRemaining() ? Status.BUFFER_OVERFLOW : Status.BUFFER_UNDERFLOW;
        return new SSLEngineResult(status, getHandshakeStatus(), 0, 0);
    }

    private SSLEngineResult ok(int copied) {
        var handshake = started ? HandshakeStatus.NOT_HANDSHAKING : HandshakeStatus.FINISHED;
        started = true;
        return new SSLEngineResult(Status.OK, handshake, copied, copied);
    }

    private static int copy(ByteBuffer source, ByteBuffer target) {
        int count = Math.min(source.remaining(), target.remaining());
        target.put(source.slice(source.position(), count));
        source.position(source.position() + count);
        return count;
    }

    @Override
    public void closeInbound() {
        inboundDone = true;
    }

    @Override
    public boolean isInboundDone() {
        return inboundDone;
    }

    /** Closes both directions, because the other side will send no confirmation. */
    @Override
    public void closeOutbound() {
        closing = true;
        inboundDone = true;
    }

    @Override
    public boolean isOutboundDone() {
        return outboundDone;
    }
}
