/**
 * Service discovery: a DNS server for the service instances in the store, and health checks that register those
 * instances.
 */
@NullMarked
@UsesInternals({RangeStream.class, RateLimitedLogger.class, WatchKeys.class})
package io.actd.extensions.registry;

import io.actd.requests.kv.WatchKeys;
import io.actd.requests.kv.RangeStream;
import io.actd.actors.peer.RateLimitedLogger;
import io.actd.extensions.api.UsesInternals;
import org.jspecify.annotations.NullMarked;
