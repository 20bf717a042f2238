package io.actd.extensions.backup.tool;

/** Thrown if a series of a backup cannot be continued, so that a new one must begin with a snapshot. */
final class HistoryGapException extends Exception {
    HistoryGapException(String text) {
        super(text, null, false, false);
    }
}
