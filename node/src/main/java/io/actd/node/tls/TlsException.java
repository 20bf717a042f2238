package io.actd.node.tls;

/** Thrown if a certificate, key, CA file or CRL is unusable. The message names the file and the problem. */
public final class TlsException extends Exception {
    private static final long serialVersionUID = 1L;

    TlsException(String message) {
        super(message);
    }

    TlsException(String message, Throwable cause) {
        super(message, cause);
    }
}
