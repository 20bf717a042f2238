package io.actd.actors.lease;

import io.actd.actors.api.ReadApi;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.ResponseHeader;

/** Builds and sends the lessor's responses. */
final class LeaseResponses {
    private final ReadApi member;

    LeaseResponses(ReadApi member) {
        this.member = member;
    }

    long storeRevision() {
        return member.state().store().revision();
    }

    /** Spec L-11: reports TTL 0 instead of an error, so the stream stays open. */
    void sendNotFound(PendingKeepAlive keepAlive) {
        sendKeepAlive(keepAlive, 0);
    }

    /** Spec L-10: reports the granted TTL, not the remaining one. */
    void sendKeepAlive(PendingKeepAlive keepAlive, long ttlSeconds) {
        keepAlive
                .reply()
                .complete(Outcome.success(LeaseKeepAliveResponse.newBuilder()
                        .setHeader(member.header(keepAlive.headerRevision()))
                        .setID(keepAlive.leaseId())
                        .setTTL(ttlSeconds)
                        .build()));
    }

    /** Spec L-16: whole seconds, rounded down; 0 for a lease that is expired but not revoked (spec L-8). */
    void sendTimeToLive(Lessor.TimeToLive request, long grantedSeconds, long remainingMillis) {
        long leaseId = request.leaseId();
        var response = LeaseTimeToLiveResponse.newBuilder()
                .setHeader(header())
                .setID(leaseId)
                .setTTL(Math.max(0, remainingMillis / 1000))
                .setGrantedTTL(grantedSeconds);
        request.reply().complete(Outcome.success(response.build()));
    }

    /** Spec L-16: reports TTL -1. */
    void sendUnknownLease(Lessor.TimeToLive request) {
        var response = LeaseTimeToLiveResponse.newBuilder()
                .setHeader(header())
                .setID(request.leaseId())
                .setTTL(-1);
        request.reply().complete(Outcome.success(response.build()));
    }

    private ResponseHeader header() {
        return member.header(storeRevision());
    }
}
