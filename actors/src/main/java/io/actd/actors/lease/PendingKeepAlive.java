package io.actd.actors.lease;

import io.actd.actors.api.ResponseCallback;

/**
 * A keep-alive in progress.
 *
 * @param headerRevision store revision before the renewal was attempted (spec H-2)
 * @param confirmed whether a linearizable read has confirmed leadership for this request (spec L-13)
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
