/**
 * The faults of a simulation. They are plain data, so they can be generated from a seed, printed, and removed when a
 * failure is shrunk.
 */
@NullMarked
package io.actd.simulation.fault;

import org.jspecify.annotations.NullMarked;
