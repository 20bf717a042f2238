package io.actd.client;

import java.time.Duration;
import java.util.List;

/**
 * The state of a lease.
 *
 * @param grantedTtl the TTL that the store granted, to which each renewal resets the lease
 * @param remainingTtl the time until it expires, rounded down to seconds
 * @param keys the keys that are attached to it, in no particular order
 */
public record LeaseInfo(long id, Duration grantedTtl, Duration remainingTtl, List<Bytes> keys) {}
