/** The command line of {@code ./simulate}. */
@NullMarked
package io.actd.simulation.cli;

import org.jspecify.annotations.NullMarked;
