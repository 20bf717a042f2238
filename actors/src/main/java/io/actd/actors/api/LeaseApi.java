package io.actd.actors.api;

/**
 * Renews leases and reports their remaining TTL. Only the leader knows the TTLs, so other members forward these
 * requests. Thread-safe.
 */
public interface LeaseApi {
    /** Renews a lease and responds with a {@code LeaseKeepAliveResponse} (spec L-10 to L-14). */
    void keepAlive(long leaseId, ResponseCallback callback);

    /**
     * Responds with a {@code LeaseTimeToLiveResponse}, which lists the attached keys if {@code keys} is set (spec
     * L-16).
     */
    void timeToLive(long leaseId, boolean keys, ResponseCallback callback);

    /** Lists all leases in a {@code LeaseLeasesResponse} (spec L-17). */
    void leases(ResponseCallback callback);
}
