package io.actd.extensions.standby.source;

import com.google.common.base.Throwables;
import io.actd.grpc.client.RpcClient;
import io.actd.grpc.client.TlsOptions;
import io.actd.protocol.ServerUrl;
import io.actd.protocol.TlsErrors;
import io.actd.protocol.TlsException;
import io.grpc.ManagedChannel;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.URI;
import java.net.UnknownHostException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;

/** Connects to a member of the source, and classifies the failure to do so. */
record Connector(TlsOptions tls) {
    /** Includes the handshakes of TLS and HTTP/2. */
    static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Is shorter, so that a host that is gone differs from a process that accepts connections and hangs. */
    private static final Duration TCP_TIMEOUT = Duration.ofMillis(3500);

    private static final Pattern CERTIFICATE_ALERT =
            Pattern.compile("Received fatal alert: (\\w*certificate\\w*|unknown_ca)");

    /**
     * Returns a connected channel. Blocking I/O.
     *
     * @throws SourceException if there is none
     */
    ManagedChannel connect(URI member) {
        try {
            return RpcClient.openChannel(member, tls, TIMEOUT, TCP_TIMEOUT);
        } catch (IOException | InterruptedException | IllegalArgumentException e) {
            throw classify(member, e);
        }
    }

    private SourceException classify(URI member, Exception failure) {
        var causes = Throwables.getCausalChain(failure);
        if (causes.stream().anyMatch(Connector::isUnreachable)) {
            return SourceException.unreachable(reason(member, failure), failure);
        }
        if (failure instanceof IllegalArgumentException || causes.stream().anyMatch(Connector::isOwnObjection)) {
            return SourceException.misconfigured("cannot use " + member + ": " + failure.getMessage(), failure);
        }
        var alert = alertIn(failure);
        if (alert.isPresent()) return rejected(member, "it sends the TLS alert " + alert.get());
        boolean wasClosed = failure instanceof EOFException || causes.stream().anyMatch(SSLException.class::isInstance);
        return wasClosed && ServerUrl.parseEndpoint(member.toString(), false).tls()
                ? classifyClosed(member, failure)
                : notSent(member, failure);
    }

    /** A proxy without a server behind it also closes connections, but before the handshake. */
    private SourceException classifyClosed(URI member, Exception failure) {
        try {
            return new SourcePages(tls).closesAfterHandshake(member)
                    ? rejected(member, "it closes each connection after the TLS handshake")
                    : notSent(member, failure);
        } catch (IOException e) {
            return alertIn(e)
                    .map(alert -> rejected(member, "it sends the TLS alert " + alert))
                    .orElseGet(() -> notSent(member, failure));
        }
    }

    private static boolean isUnreachable(Throwable cause) {
        return cause instanceof ConnectException
                || cause instanceof NoRouteToHostException
                || cause instanceof UnknownHostException
                || (cause instanceof SocketException
                        && String.valueOf(cause.getMessage()).contains("unreachable"));
    }

    /** Returns whether this member cannot load its files, or does not accept what the other side presents. */
    private static boolean isOwnObjection(Throwable cause) {
        return cause instanceof TlsException || cause instanceof CertificateException || TlsErrors.isPlaintext(cause);
    }

    private static Optional<String> alertIn(Throwable failure) {
        return Throwables.getCausalChain(failure).stream()
                .flatMap(cause -> CERTIFICATE_ALERT
                        .matcher(String.valueOf(cause.getMessage()))
                        .results())
                .map(match -> match.group(1))
                .findFirst();
    }

    private static SourceException rejected(URI member, String evidence) {
        return SourceException.certificateRejected(member + " rejects the certificate of the standby: " + evidence);
    }

    /** Returns the failure of a connection whose cause is not known. */
    static SourceException notSent(URI member, Throwable cause) {
        return SourceException.notSent(reason(member, cause), cause);
    }

    private static String reason(URI member, Throwable cause) {
        return "cannot reach " + member + ": " + cause.getMessage();
    }
}
