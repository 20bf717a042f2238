/**
 * Locks and elections (spec locks.md). Both are queues of keys under a name, one key for each lease; the oldest key
 * holds the lock or is the leader. A waiting caller needs no CPU time until its predecessor's key is deleted: see
 * {@code LockWaiter}.
 */
@NullMarked
package io.actd.requests.lock;

import org.jspecify.annotations.NullMarked;
