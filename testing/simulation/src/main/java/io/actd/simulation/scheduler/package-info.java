/**
 * Runs all processes of a simulation on one thread in virtual time: a {@link io.actd.simulation.scheduler.RunQueue}
 * replaces all their dispatchers and timers.
 *
 * <pre>
 *   actor system of a process ──dispatcher──▶ RunQueueConfigurator ──▶ VirtualProcess ──▶ RunQueue ──▶ step by step
 *                             ──scheduler───▶ VirtualScheduler ────────▲
 * </pre>
 */
@NullMarked
package io.actd.simulation.scheduler;

import org.jspecify.annotations.NullMarked;
