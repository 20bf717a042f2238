/**
 * Locks, elections, barriers, queues, counters and caches, named as in Apache Curator.
 *
 * <p>A process can be paused for longer than its session's TTL. Another process then acquires the lock without the
 * paused one noticing. Therefore guard writes with {@link io.actd.client.recipes.LockHandle#stillHeld}: the store does
 * not apply them once the lock is lost.
 *
 * <pre>{@code
 * try (var session = store.session(); var lock = new InterProcessMutex(store, session, "locks/stock").acquire()) {
 *     store.when(lock.stillHeld()).then(put("stock/7", "11")).commit();
 * }
 * }</pre>
 *
 * <p>Locks and elections use the keys of etcd's Go package {@code concurrency}, so applications in both languages can
 * share them.
 */
@NullMarked
package io.actd.client.recipes;

import org.jspecify.annotations.NullMarked;
