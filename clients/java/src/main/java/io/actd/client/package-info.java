/**
 * The client of actd and etcd for Java programs. {@link io.actd.client.Store} blocks, which suits virtual threads;
 * {@link io.actd.client.AsyncStore} answers with stages. Recipes (locks, elections, queues) are in
 * {@code io.actd.client.recipes}.
 *
 * <pre>{@code
 * Store, AsyncStore ─▶ Requests ─▶ Call ─▶ Endpoint      one request, tried at one endpoint after the other
 *        │                          └─ Tokens            logs in, again when a token has expired
 *        ├─▶ Watches ─▶ Watcher ─▶ WatchListener         all watches over one stream, which is reopened
 *        └─▶ Session                                     a lease that is kept alive
 * }</pre>
 */
@NullMarked
package io.actd.client;

import org.jspecify.annotations.NullMarked;
