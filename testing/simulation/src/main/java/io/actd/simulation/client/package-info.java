/** The clients of a simulated cluster: their requests and time-outs, and the record of all answers. */
@NullMarked
package io.actd.simulation.client;

import org.jspecify.annotations.NullMarked;
