package io.actd.protocol;

import org.jspecify.annotations.Nullable;

/** An {@link EtcdError} as an exception, for code that cannot return an {@link Outcome}. It has no stack trace. */
public final class RequestException extends RuntimeException {
    private final EtcdError error;
    private final String detail;

    public RequestException(EtcdError error) {
        this(error, "");
    }

    /**
     * Creates an exception whose message is the text that the client receives.
     *
     * @param detail follows the text after a colon; empty for etcd's errors, which clients compare literally
     */
    public RequestException(EtcdError error, String detail) {
        super(detail.isEmpty() ? error.text() : error.text() + ": " + detail, null, false, false);
        this.error = error;
        this.detail = detail;
    }

    /** Throws the error unless it is null. */
    public static void throwIfError(@Nullable EtcdError error) {
        if (error != null) throw new RequestException(error);
    }

    /** Returns the error and its detail as a value. */
    public Outcome.Failure toFailure() {
        return new Outcome.Failure(error, detail);
    }

    public EtcdError error() {
        return error;
    }
}
