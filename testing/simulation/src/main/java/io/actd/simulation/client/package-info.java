/** The clients of a simulated cluster: their requests and timeouts, and the recording of all responses. */
@NullMarked
package io.actd.simulation.client;

import org.jspecify.annotations.NullMarked;
