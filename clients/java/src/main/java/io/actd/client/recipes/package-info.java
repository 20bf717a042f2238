/**
 * Locks, elections, barriers, queues, counters and caches. The classes have the names that Curator uses.
 *
 * <p>A program can be paused for longer than its session lives. Then another program gets the lock, and the paused program does
 * not know it. So write with the condition {@link io.actd.client.recipes.LockHandle#stillHeld}: the store refuses the write if the lock
 * is lost.
 *
 * <pre>{@code
 * try (var session = store.session(); var hold = new InterProcessMutex(store, session, "locks/stock").acquire()) {
 *     store.when(hold.stillHeld()).then(put("stock/7", "11")).commit();
 * }
 * }</pre>
 *
 * <p>Locks and elections use the keys of etcd's Go package {@code concurrency}: programs in both languages share them.
 */
@NullMarked
package io.actd.client.recipes;

import org.jspecify.annotations.NullMarked;
