package io.actd.client;

/**
 * The limits of each user of a role, e.g. {@code RoleQuota.of("app").withMaxWatches(100)}. 0 stands for no limit.
 *
 * @param maxRequestsPerSecond calls per second on each member
 * @param maxWritesPerSecond calls per second that may change something, on each member
 * @param maxWriteBytesPerSecond the size of those calls per second, on each member
 * @param maxWatches open watches on each member
 * @param maxLeases leases in the cluster; 0 for the default
 */
public record RoleQuota(
        String role,
        long maxRequestsPerSecond,
        long maxWritesPerSecond,
        long maxWriteBytesPerSecond,
        long maxWatches,
        long maxLeases) {
    /** Returns a quota without limits. */
    public static RoleQuota of(String role) {
        return new RoleQuota(role, 0, 0, 0, 0, 0);
    }

    /** Returns a copy with this {@link #maxRequestsPerSecond}. */
    public RoleQuota withMaxRequestsPerSecond(long limit) {
        return new RoleQuota(role, limit, maxWritesPerSecond, maxWriteBytesPerSecond, maxWatches, maxLeases);
    }

    /** Returns a copy with this {@link #maxWritesPerSecond}. */
    public RoleQuota withMaxWritesPerSecond(long limit) {
        return new RoleQuota(role, maxRequestsPerSecond, limit, maxWriteBytesPerSecond, maxWatches, maxLeases);
    }

    /** Returns a copy with this {@link #maxWriteBytesPerSecond}. */
    public RoleQuota withMaxWriteBytesPerSecond(long limit) {
        return new RoleQuota(role, maxRequestsPerSecond, maxWritesPerSecond, limit, maxWatches, maxLeases);
    }

    /** Returns a copy with this {@link #maxWatches}. */
    public RoleQuota withMaxWatches(long limit) {
        return new RoleQuota(role, maxRequestsPerSecond, maxWritesPerSecond, maxWriteBytesPerSecond, limit, maxLeases);
    }

    /** Returns a copy with this {@link #maxLeases}. */
    public RoleQuota withMaxLeases(long limit) {
        return new RoleQuota(role, maxRequestsPerSecond, maxWritesPerSecond, maxWriteBytesPerSecond, maxWatches, limit);
    }
}
