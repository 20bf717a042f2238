package io.actd.extensions.audit;

import io.actd.statemachine.operation.Operation;
import org.jspecify.annotations.Nullable;

/** The categories of the audit log. Its flag uses these names in lower case. */
public enum AuditKind {
    READ,
    WRITE,
    WATCH,
    LEASE,
    LOCK,
    AUTH,
    ADMIN;

    /** Returns the category of a kind of operation, or null if that kind is never audited. */
    public static @Nullable AuditKind of(Operation.Kind kind) {
        return switch (kind) {
            case READ, BACKUP -> READ;
            case WRITE -> WRITE;
            case WATCH -> WATCH;
            case LEASE -> LEASE;
            case LOCK -> LOCK;
            case LOGIN, AUTH -> AUTH;
            case DISCOVERY, MAINTENANCE, TAKEOVER, ADMIN -> ADMIN;
            case CONTROL -> null;
        };
    }
}
