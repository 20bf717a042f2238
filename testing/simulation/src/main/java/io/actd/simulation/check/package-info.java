/** Checks the internal state of the cluster after every step, independently of the clients. */
@NullMarked
package io.actd.simulation.check;

import org.jspecify.annotations.NullMarked;
