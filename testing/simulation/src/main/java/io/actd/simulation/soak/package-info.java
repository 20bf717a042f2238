/** Long runs of simulations and tests ({@code testing/soak}), and the page that counts them. */
@NullMarked
package io.actd.simulation.soak;

import org.jspecify.annotations.NullMarked;
