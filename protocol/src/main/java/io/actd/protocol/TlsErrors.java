package io.actd.protocol;

import java.nio.channels.ClosedChannelException;
import java.nio.file.Path;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.Objects;
import java.util.Optional;

/**
 * Explains failed TLS handshakes to the user of a client, and in the log of a server.
 *
 * @param caOption how the user sets the trusted CAs, e.g. {@code --cacert}
 * @param identityOption how the user sets the client certificate and its key
 */
public record TlsErrors(String caOption, String identityOption) {
    /** The reason that a server logs if a connection is closed or reset before its handshake is complete. */
    public static final String ABORTED = "connection closed during the TLS handshake";

    /** Returns why a server's handshake has failed, for its log. */
    public static String reason(Throwable failure) {
        if (isClosedByPeer(failure)) return ABORTED;
        // Netty's message for plaintext contains all received bytes, which may include a password.
        if (isPlaintext(failure)) return "first record does not look like a TLS handshake";
        var text = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
        // The JDK wraps the unencrypted alert with which OpenSSL rejects a certificate in TLS 1.3.
        return text.endsWith("Unexpected exception") && failure.getCause() != null ? reason(failure.getCause()) : text;
    }

    /**
     * Returns the mistake behind a failed connection and its remedy; empty if the failure is not a known TLS mistake.
     */
    public Optional<String> explain(Throwable failure) {
        String explanation = null;
        for (var cause = failure; cause != null; cause = cause.getCause()) {
            var text = String.valueOf(cause.getMessage());
            if (isPlaintext(cause)) {
                explanation = "the server does not use TLS: use http://";
            } else if (text.contains("frame was not SETTINGS") || text.contains("Failed ALPN negotiation")) {
                explanation = "the server does not speak HTTP/2, so this may be a peer port or a proxy:"
                        + " use the client port, which is 2379 by default";
            } else if (cause instanceof CertificateExpiredException
                    || cause instanceof CertificateNotYetValidException) {
                explanation = "its certificate or a CA has expired or is not yet valid: " + text;
            } else if (text.contains("signed by unknown authority")) {
                explanation = "its certificate is not trusted: specify the CA with " + caOption;
            } else if (text.startsWith("x509: ")) {
                explanation = "its certificate is not accepted: " + text;
            } else if (text.contains("certificate_required") || text.contains("bad_certificate")) {
                explanation =
                        "the server requires a client certificate from a CA that it trusts: use " + identityOption;
            } else if (text.contains("certificate_unknown")) {
                explanation = "the server has rejected the client certificate, which may be revoked, expired or from"
                        + " another CA; the server's log has the reason: " + text;
            }
        }
        return Optional.ofNullable(explanation);
    }

    /** Returns whether the other side has sent something else than TLS. */
    public static boolean isPlaintext(Throwable cause) {
        // By name, because this module has no Netty.
        return cause.getClass().getName().endsWith(".NotSslRecordException");
    }

    /** Returns whether the failure says only that the other side closed or reset the connection. */
    public static boolean isClosedByPeer(Throwable cause) {
        var text = String.valueOf(cause.getMessage());
        return cause instanceof ClosedChannelException
                || text.contains("Connection reset")
                || text.contains("Broken pipe");
    }

    /** Returns the explanation for a server that closes a new connection without a response. */
    public String closedImmediately() {
        return "the server closed the connection immediately: if it requires TLS, use https:// and " + caOption
                + "; otherwise it may be waiting for a quorum, which \"actdctl doctor\" shows";
    }

    /** Returns the explanation for a private key that is not the key of the certificate. */
    public static String keyMismatch(Path key, Path certificate) {
        return "tls: private key does not match public key: " + key + " does not belong to " + certificate;
    }
}
