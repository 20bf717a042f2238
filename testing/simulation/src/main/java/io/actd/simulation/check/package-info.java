/** Checks the inner state of the cluster at every step, independently of the clients. */
@NullMarked
package io.actd.simulation.check;

import org.jspecify.annotations.NullMarked;
