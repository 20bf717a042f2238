package io.actd.actors.lease;

import io.actd.actors.api.ResponseCallback;

/**
 * A keep-alive under way.
 *
 * @param headerRevision store revision before the renewal was tried (spec H-2)
 * @param sure whether this member has made sure that it leads and has applied everything committed (spec L-13)
 */
record PendingKeepAlive(Lessor.KeepAlive asked, long headerRevision, boolean sure) {
    long leaseId() {
        return asked.leaseId();
    }

    ResponseCallback reply() {
        return asked.reply();
    }

    PendingKeepAlive nowSure() {
        return new PendingKeepAlive(asked, headerRevision, true);
    }
}
