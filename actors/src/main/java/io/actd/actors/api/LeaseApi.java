package io.actd.actors.api;

/** Renews leases and tells their remaining life, which only the leader knows; any member may be asked. Thread-safe. */
public interface LeaseApi {
    /** Answered with a LeaseKeepAliveResponse (spec L-10 to L-14). */
    void keepAlive(long leaseId, ResponseCallback callback);

    /** Answered with a LeaseTimeToLiveResponse (spec L-16). */
    void timeToLive(long leaseId, boolean keys, ResponseCallback callback);

    /** Answered with a LeaseLeasesResponse (spec L-17). */
    void leases(ResponseCallback callback);
}
