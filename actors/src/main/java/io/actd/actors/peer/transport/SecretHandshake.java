package io.actd.actors.peer.transport;

import com.google.common.primitives.Bytes;
import io.actd.actors.peer.transport.HandshakeRejectedException.Reason;
import io.actd.actors.peer.transport.PeerSecret.Purpose;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.List;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * One side of the mutual challenge-response authentication with the {@link PeerSecret}. Passes on no byte until it has
 * succeeded, and then leaves the pipeline. Throws a {@link HandshakeRejectedException} if it fails.
 *
 * <pre>
 *   client ── "acts", nonce ──▶ server
 *          ◀────────── nonce ──
 *          ── proof ──────────▶
 *          ◀────────── proof ──     zeros if the client's proof was wrong
 * </pre>
 *
 * <p>A proof covers both nonces, so it cannot be replayed. With TLS it also covers the server's certificate, so that a
 * man in the middle cannot relay it (channel binding, as in RFC 5929 §4).
 */
final class SecretHandshake extends ByteToMessageDecoder {
    /** "acts" in ASCII. */
    static final int PREFACE = 0x61637473;

    static final int NONCE_BYTES = 32;

    private static final SecureRandom RANDOM = new SecureRandom();

    private final PeerSecret secret;
    private final boolean client;
    private final Runnable onSuccess;
    private final byte[] nonce = new byte[NONCE_BYTES];

    /** What the proofs cover; null until the other side's nonce has arrived. */
    private byte @Nullable [] challenge;

    private boolean failed;

    private SecretHandshake(PeerSecret secret, boolean client, Runnable onSuccess) {
        this.secret = secret;
        this.client = client;
        this.onSuccess = onSuccess;
        RANDOM.nextBytes(nonce);
    }

    /** @param onSuccess runs on the event loop */
    static SecretHandshake client(PeerSecret secret, Runnable onSuccess) {
        return new SecretHandshake(secret, true, onSuccess);
    }

    /** For a connection whose preface has been read. */
    static SecretHandshake server(PeerSecret secret) {
        return new SecretHandshake(secret, false, () -> {});
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        if (client) context.write(Unpooled.copyInt(PREFACE));
        send(context, nonce);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) throws Exception {
        if (failed) {
            in.skipBytes(in.readableBytes());
        } else if (challenge == null) {
            if (in.isReadable(NONCE_BYTES)) onNonce(context, ByteBufUtil.getBytes(in.readSlice(NONCE_BYTES)));
        } else if (in.isReadable(PeerSecret.PROOF_BYTES)) {
            onProof(context, challenge, ByteBufUtil.getBytes(in.readSlice(PeerSecret.PROOF_BYTES)));
        }
    }

    private void onNonce(ChannelHandlerContext context, byte[] other) throws SSLException, GeneralSecurityException {
        var nonces = client ? Bytes.concat(nonce, other) : Bytes.concat(other, nonce);
        challenge = Bytes.concat(nonces, serverCertificate(context));
        if (client) send(context, secret.prove(Purpose.CLIENT, challenge));
    }

    private void onProof(ChannelHandlerContext context, byte[] covered, byte[] proof) {
        failed = !secret.verify(client ? Purpose.SERVER : Purpose.CLIENT, covered, proof);
        if (!client) send(context, failed ? new byte[PeerSecret.PROOF_BYTES] : secret.prove(Purpose.SERVER, covered));
        if (failed) throw new HandshakeRejectedException(Reason.WRONG_SECRET);
        onSuccess.run();
        context.pipeline().remove(this);
    }

    /** Empty without TLS. */
    private byte[] serverCertificate(ChannelHandlerContext context) throws SSLException, GeneralSecurityException {
        var ssl = context.pipeline().get(SslHandler.class);
        if (ssl == null) return new byte[0];
        var session = ssl.engine().getSession();
        return (client ? session.getPeerCertificates() : session.getLocalCertificates())[0].getEncoded();
    }

    private static void send(ChannelHandlerContext context, byte[] bytes) {
        context.writeAndFlush(Unpooled.wrappedBuffer(bytes));
    }
}
