package io.actd.node.tls;

import com.google.common.base.Suppliers;
import io.actd.grpc.transport.ClientPort;
import io.netty.channel.Channel;
import io.netty.handler.ssl.DelegatingSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * Closes established connections whose other side has a certificate that is revoked, or whose CA is removed. A
 * connection of gRPC or of a peer can last for months, so a check in the handshake alone would not lock anybody out.
 * Thread-safe.
 */
final class RevocationCheck {
    private static final Logger log = LoggerFactory.getLogger(RevocationCheck.class);
    private static final Duration INTERVAL = Duration.ofSeconds(4);

    /** Thousands of connections share one look at the files. */
    private static final Duration MAX_LIST_AGE = Duration.ofSeconds(1);

    /** Every rotation of a CA ends with its removal, so the calls in progress get this long to finish. */
    private static final Duration GRACE_PERIOD = Duration.ofSeconds(3);

    private final Supplier<CertificateVerifier> verifier;
    private final Executor executor;

    /**
     * @param verifier returns the verifier with the current CAs and revocation lists; may block
     * @param executor runs the checks, of which each connection has at most one at a time
     */
    RevocationCheck(Supplier<CertificateVerifier> verifier, Executor executor) {
        this.verifier = Suppliers.memoizeWithExpiration(verifier::get, MAX_LIST_AGE);
        this.executor = executor;
    }

    /**
     * Returns an executor that needs no shutdown, because its thread ends with the last connection. Raft shares the
     * event loop of the peer connections, and must not wait for a file.
     */
    static Executor newExecutor() {
        var threads = new DefaultThreadFactory("actd-tls-check", true);
        long idleSeconds = INTERVAL.toSeconds() + 1;
        return new ThreadPoolExecutor(0, 1, idleSeconds, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
    }

    /** Returns a context that {@linkplain #watch watches} all its connections. */
    SslContext watching(SslContext context, CertificateVerifier ofContext) {
        return new DelegatingSslContext(context) {
            @Override
            protected void initEngine(SSLEngine engine) {}

            @Override
            protected void initHandler(SslHandler handler) {
                watch(handler, ofContext.authorities());
            }
        };
    }

    /**
     * Checks the connection of this handler from the end of its handshake until it is closed.
     *
     * @param authorities the CAs that the handshake trusts; null if they are not known
     */
    void watch(SslHandler handler, @Nullable Set<X509Certificate> authorities) {
        var handshake = handler.handshakeFuture();
        handshake.addListener(done -> {
            if (!done.isSuccess()) return;
            var engine = handler.engine();
            var chain = remoteChain(engine);
            if (chain.length == 0) return;
            new Connection(handshake.getNow(), chain, engine.getUseClientMode(), authorities).start();
        });
    }

    private static X509Certificate[] remoteChain(SSLEngine engine) {
        try {
            var presented = engine.getSession().getPeerCertificates();
            return Arrays.copyOf(presented, presented.length, X509Certificate[].class);
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return new X509Certificate[0];
        }
    }

    /** The checks of one connection. */
    private final class Connection {
        private final Channel channel;
        private final X509Certificate[] chain;
        private final boolean outgoing;
        private final Instant handshake = Instant.now();

        /** True while a check waits or runs, and after one has failed. */
        private final AtomicBoolean busy = new AtomicBoolean();

        /** The CAs of which one has last been found to cover the chain. Only a check uses them. */
        private @Nullable Set<X509Certificate> authorities;

        Connection(
                Channel channel,
                X509Certificate[] chain,
                boolean outgoing,
                @Nullable Set<X509Certificate> authorities) {
            this.channel = channel;
            this.chain = chain;
            this.outgoing = outgoing;
            this.authorities = authorities;
        }

        void start() {
            long nanos = INTERVAL.toNanos();
            var timer = channel.eventLoop().scheduleWithFixedDelay(this::submit, nanos, nanos, TimeUnit.NANOSECONDS);
            channel.closeFuture().addListener(closed -> timer.cancel(false));
        }

        private void submit() {
            if (busy.compareAndSet(false, true)) executor.execute(this::check);
        }

        private void check() {
            if (!channel.isOpen()) return;
            try {
                var current = verifier.get();
                current.checkRevocation(chain);
                if (isCoveredBy(current)) busy.set(false);
                else closeGracefully();
            } catch (CertificateException revoked) {
                warning()
                        .addKeyValue("error", revoked.getMessage())
                        .log("closing connection: remote certificate is revoked");
                abort();
            } catch (RuntimeException e) {
                warning().setCause(e).log("closing connection: cannot check the remote certificate");
                abort();
            }
        }

        /** Verifies the chain again only if a CA has left the file. */
        private boolean isCoveredBy(CertificateVerifier current) {
            var before = authorities;
            authorities = current.authorities();
            return (before != null && current.authorities().containsAll(before))
                    || current.stillTrusts(chain, outgoing, handshake);
        }

        private void closeGracefully() {
            warning().log("closing connection: the CA of the remote certificate is no longer trusted");
            ClientPort.askToReconnect(channel);
            var timer = channel.eventLoop().schedule(this::abort, GRACE_PERIOD.toNanos(), TimeUnit.NANOSECONDS);
            channel.closeFuture().addListener(closed -> timer.cancel(false));
        }

        /** Bypasses the handlers, because HTTP/2 would wait for the open streams. */
        private void abort() {
            var first = channel.pipeline().firstContext();
            if (first != null) first.close();
        }

        private LoggingEventBuilder warning() {
            return log.atWarn()
                    .addKeyValue("remote-addr", channel.remoteAddress())
                    .addKeyValue("issuer", chain[0].getIssuerX500Principal())
                    .addKeyValue("serial", chain[0].getSerialNumber().toString(16));
        }
    }
}
