package io.actd.protocol;

import java.io.Serial;

/** A {@link EtcdError} as an exception, for code that cannot return an {@link Outcome}. It has no stack trace. */
public final class RequestException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    private final EtcdError refusal;

    public RequestException(EtcdError refusal) {
        super(refusal.text(), null, false, false);
        this.refusal = refusal;
    }

    /** The error that the client receives. */
    public EtcdError refusal() {
        return refusal;
    }
}
