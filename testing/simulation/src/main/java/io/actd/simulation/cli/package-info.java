/** The command line of {@code testing/simulate}. */
@NullMarked
package io.actd.simulation.cli;

import org.jspecify.annotations.NullMarked;
