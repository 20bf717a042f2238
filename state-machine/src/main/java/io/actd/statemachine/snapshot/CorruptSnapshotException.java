package io.actd.statemachine.snapshot;

/**
 * Thrown if the received bytes are not a valid snapshot, or not the expected one. The transfer must restart from the
 * beginning.
 */
public final class CorruptSnapshotException extends RuntimeException {
    CorruptSnapshotException(String reason) {
        super(reason);
    }
}
