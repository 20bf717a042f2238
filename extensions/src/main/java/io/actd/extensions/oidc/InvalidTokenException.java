package io.actd.extensions.oidc;

import com.google.common.base.Ascii;

/** Says why a token identifies nobody. Only the operator learns that. It has no stack trace. */
final class InvalidTokenException extends Exception {
    /** The check that has failed. */
    enum Reason {
        MALFORMED,
        ISSUER,
        ALGORITHM,
        KEY,
        AUDIENCE,
        TIME,
        USER,
        ROLE;

        /** Returns the name for metrics and the log. */
        String label() {
            return Ascii.toLowerCase(name());
        }
    }

    final Reason reason;

    /** @param detail may quote claims, but never the token */
    InvalidTokenException(Reason reason, String detail) {
        super(detail, null, false, false);
        this.reason = reason;
    }
}
