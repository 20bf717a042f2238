package io.actd.protocol;

import java.io.Serial;

/** An {@link EtcdError} as an exception, for code that cannot return an {@link Outcome}. It has no stack trace. */
public final class RequestException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    private final EtcdError error;

    /** Creates an exception whose message is the error's text. */
    public RequestException(EtcdError error) {
        super(error.text(), null, false, false);
        this.error = error;
    }

    /** The error that the client receives. */
    public EtcdError error() {
        return error;
    }
}
