/**
 * The Java client for actd and etcd. {@link io.actd.client.Store} blocks, which suits virtual threads;
 * {@link io.actd.client.AsyncStore} returns stages. Recipes (locks, elections, queues) are in
 * {@code io.actd.client.recipes}.
 *
 * <pre>{@code
 * Store, AsyncStore ─▶ StoreCalls ─▶ Call ─▶ Endpoint         one request, retried across the endpoints
 *        │                            └─ AuthToken            logs in or reads the token file, and renews the token
 *        ├─▶ WatchMultiplexer ─▶ WatchState ─▶ WatchListener  all watches share one stream, which is reopened
 *        └─▶ Session                                          a lease that is kept alive
 * }</pre>
 */
@NullMarked
package io.actd.client;

import org.jspecify.annotations.NullMarked;
