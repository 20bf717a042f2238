/**
 * Locks and elections (spec locks.md). Both are lines of keys under a name, one key for each lease; the oldest key holds the lock
 * or leads. A waiting caller costs nothing until the key before its own is deleted: {@link io.actd.grpc.concurrency.LockWaiter}.
 */
@NullMarked
package io.actd.grpc.concurrency;

import org.jspecify.annotations.NullMarked;
