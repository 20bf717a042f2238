/** Long runs of simulations and multi-JVM tests ({@code testing/soak}), and the report that counts them. */
@NullMarked
package io.actd.simulation.soak;

import org.jspecify.annotations.NullMarked;
