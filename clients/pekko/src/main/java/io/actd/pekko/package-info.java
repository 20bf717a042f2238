/**
 * Modules for Pekko applications that use actd or etcd: leases for the split brain resolver, singletons and shards
 * ({@link io.actd.pekko.ActdLease}), the start of a cluster ({@link io.actd.pekko.ClusterJoin}), service discovery
 * ({@link io.actd.pekko.ActdDiscovery}), and a readiness check ({@link io.actd.pekko.ActdHealthCheck}). All of them
 * share the client of their actor system ({@link io.actd.pekko.ActdStore}). {@link io.actd.pekko.WatchSource},
 * {@link io.actd.pekko.RangeSource}, {@link io.actd.pekko.WriteFlow}, {@link io.actd.pekko.QueueSource} and
 * {@link io.actd.pekko.ActdBehaviors} connect a client to streams and typed actors.
 */
@NullMarked
package io.actd.pekko;

import org.jspecify.annotations.NullMarked;
