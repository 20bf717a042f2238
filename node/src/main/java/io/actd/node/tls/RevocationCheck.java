package io.actd.node.tls;

import com.google.common.base.Suppliers;
import io.netty.channel.Channel;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes established connections whose other side has a revoked certificate. A connection of gRPC or of a peer can last
 * for months, so a check in the handshake alone would not lock anybody out. Thread-safe.
 */
final class RevocationCheck {
    private static final Logger log = LoggerFactory.getLogger(RevocationCheck.class);
    private static final Duration INTERVAL = Duration.ofSeconds(4);

    /** Thousands of connections share one look at the files. */
    private static final Duration MAX_LIST_AGE = Duration.ofSeconds(1);

    private final Supplier<CertificateVerifier> verifier;

    /** @param verifier returns the verifier with the current revocation list */
    RevocationCheck(Supplier<CertificateVerifier> verifier) {
        this.verifier = Suppliers.memoizeWithExpiration(verifier::get, MAX_LIST_AGE);
    }

    /** Returns a context that {@linkplain #watch watches} all its connections. */
    SslContext watching(SslContext context) {
        return new DelegatingSslContext(context) {
            @Override
            protected void initEngine(SSLEngine engine) {}

            @Override
            protected void initHandler(SslHandler handler) {
                watch(handler);
            }
        };
    }

    /** Checks the connection of this handler from the end of its handshake until it is closed. */
    void watch(SslHandler handler) {
        var handshake = handler.handshakeFuture();
        handshake.addListener(done -> {
            if (done.isSuccess()) schedule(handshake.getNow(), handler);
        });
    }

    private void schedule(Channel channel, SslHandler handler) {
        X509Certificate[] chain;
        try {
            var presented = handler.engine().getSession().getPeerCertificates();
            chain = Arrays.copyOf(presented, presented.length, X509Certificate[].class);
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return;
        }
        long nanos = INTERVAL.toNanos();
        var timer = channel.eventLoop()
                .scheduleWithFixedDelay(() -> check(channel, chain), nanos, nanos, TimeUnit.NANOSECONDS);
        channel.closeFuture().addListener(closed -> timer.cancel(false));
    }

    private void check(Channel channel, X509Certificate[] chain) {
        try {
            verifier.get().checkRevocation(chain);
        } catch (CertificateException revoked) {
            log.atWarn()
                    .addKeyValue("remote-addr", channel.remoteAddress())
                    .addKeyValue("error", revoked.getMessage())
                    .log("closing connection: remote certificate is revoked");
            // This bypasses the handlers, because HTTP/2 would wait for the open streams.
            channel.pipeline().firstContext().close();
        }
    }
}
