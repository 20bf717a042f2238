/** Long runs of simulations and multi-JVM tests: {@code testing/soak}. */
@NullMarked
package io.actd.simulation.soak;

import org.jspecify.annotations.NullMarked;
