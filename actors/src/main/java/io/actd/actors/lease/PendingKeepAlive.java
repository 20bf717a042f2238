package io.actd.actors.lease;

import io.actd.actors.api.ReadApi;
import io.actd.actors.api.ResponseCallback;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseKeepAliveResponse;

/**
 * A keep-alive in progress.
 *
 * @param headerRevision store revision before the renewal was attempted (spec H-2)
 * @param confirmed whether a linearizable read or a commit has confirmed leadership for this request (spec L-13)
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

    /**
     * Completes the keep-alive with the granted TTL, not the remaining one (spec L-10). An unknown lease has TTL 0, so
     * that the stream stays open (L-11).
     */
    void respond(ReadApi member, long ttlSeconds) {
        var response = LeaseKeepAliveResponse.newBuilder()
                .setHeader(member.header(headerRevision))
                .setID(leaseId())
                .setTTL(ttlSeconds);
        reply().complete(Outcome.success(response.build()));
    }
}
