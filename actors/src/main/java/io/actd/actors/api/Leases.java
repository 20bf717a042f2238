package io.actd.actors.api;

/** Renews leases and tells their remaining life, which only the leader knows; any member may be asked. Thread-safe. */
public interface Leases {
    /** Answered with a LeaseKeepAliveResponse (spec L-10 to L-14). */
    void keepAlive(long leaseId, Reply reply);

    /** Answered with a LeaseTimeToLiveResponse (spec L-16). */
    void timeToLive(long leaseId, boolean keys, Reply reply);

    /** Answered with a LeaseLeasesResponse (spec L-17). */
    void leases(Reply reply);
}
