/**
 * Divides the Raft log and the threads that read the store among classes of work, clients and connections (ADR 18).
 * Start at {@link io.actd.requests.scheduler.Scheduler}.
 */
@NullMarked
package io.actd.requests.scheduler;

import org.jspecify.annotations.NullMarked;
