package io.actd.persistence.snapshot;

/** The received bytes are not a copy of a store, or not of this one: the copy must be sent again from the start. */
public final class CorruptSnapshotException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    CorruptSnapshotException(String reason) {
        super(reason);
    }
}
