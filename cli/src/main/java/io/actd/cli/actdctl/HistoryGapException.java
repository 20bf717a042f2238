package io.actd.cli.actdctl;

import java.io.Serial;

/** Thrown if a series of a backup cannot be continued, so that a new one must begin with a snapshot. */
final class HistoryGapException extends Exception {
    @Serial
    private static final long serialVersionUID = 1L;

    HistoryGapException(String text) {
        super(text, null, false, false);
    }
}
