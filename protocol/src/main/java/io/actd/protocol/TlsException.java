package io.actd.protocol;

/** Thrown if a certificate, key, CA file or CRL is unusable. The message names the file and the problem. */
public final class TlsException extends Exception {
    /** Creates an exception whose message is shown to the user as it is. */
    public TlsException(String message) {
        super(message);
    }

    /** Creates an exception whose message is shown to the user without the cause. */
    public TlsException(String message, Throwable cause) {
        super(message, cause);
    }
}
