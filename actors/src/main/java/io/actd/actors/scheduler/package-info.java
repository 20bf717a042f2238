/**
 * Divides the Raft log and the threads that read the store among classes of work, clients and connections (ADR 18). Start at
 * {@link io.actd.actors.scheduler.Scheduler}.
 */
@NullMarked
package io.actd.actors.scheduler;

import org.jspecify.annotations.NullMarked;
