package io.actd.actors.lease;

import io.actd.actors.api.ReadApi;
import io.actd.protocol.Outcome;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.ResponseHeader;

/** Sends the lessor's answers. */
final class LeaseResponses {
    private final ReadApi member;
    private final LeaseListings listings;

    LeaseResponses(ReadApi member, LeaseListings listings) {
        this.member = member;
        this.listings = listings;
    }

    long storeRevision() {
        return member.state().store().revision();
    }

    /** Spec L-10: the granted time to live, not what is left. */
    void renewed(PendingKeepAlive renewal, long ttlSeconds) {
        keepAlive(renewal, ttlSeconds);
    }

    /** Spec L-11: no error; the stream goes on. */
    void gone(PendingKeepAlive renewal) {
        keepAlive(renewal, 0);
    }

    private void keepAlive(PendingKeepAlive renewal, long ttlSeconds) {
        renewal.reply()
                .complete(Outcome.success(LeaseKeepAliveResponse.newBuilder()
                        .setHeader(member.header(renewal.headerRevision()))
                        .setID(renewal.leaseId())
                        .setTTL(ttlSeconds)
                        .build()));
    }

    /** Spec L-16: whole seconds, rounded down; 0 for a lease that is expired but not revoked (spec L-8). */
    void timeToLive(Lessor.TimeToLive request, long grantedSeconds, long remainingMillis) {
        long leaseId = request.leaseId();
        var answer = LeaseTimeToLiveResponse.newBuilder()
                .setHeader(header())
                .setID(leaseId)
                .setTTL(Math.max(0, remainingMillis / 1000))
                .setGrantedTTL(grantedSeconds);
        if (request.keys()) listings.addKeys(answer.build(), request.reply());
        else request.reply().complete(Outcome.success(answer.build()));
    }

    /** Spec L-16. */
    void unknown(Lessor.TimeToLive request) {
        var answer = LeaseTimeToLiveResponse.newBuilder()
                .setHeader(header())
                .setID(request.leaseId())
                .setTTL(-1);
        request.reply().complete(Outcome.success(answer.build()));
    }

    private ResponseHeader header() {
        return member.header(storeRevision());
    }
}
