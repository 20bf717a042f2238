/** The faults of a simulation. They are data, so they can be drawn by seed, printed, and left out when a failure is shrunk. */
@NullMarked
package io.actd.simulation.fault;

import org.jspecify.annotations.NullMarked;
