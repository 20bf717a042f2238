package io.actd.actors.lease;

import io.actd.actors.api.ResponseCallback;

/**
 * A keep-alive under way.
 *
 * @param headerRevision store revision before the renewal was tried (spec H-2)
 * @param confirmed whether this member has made sure that it leads and has applied everything committed (spec L-13)
 */
record PendingKeepAlive(Lessor.KeepAlive request, long headerRevision, boolean confirmed) {
    long leaseId() {
        return request.leaseId();
    }

    ResponseCallback reply() {
        return request.reply();
    }

    PendingKeepAlive asConfirmed() {
        return new PendingKeepAlive(request, headerRevision, true);
    }
}
