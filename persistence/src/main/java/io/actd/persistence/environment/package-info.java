/** The doors to the machine: clock, files, randomness and memory limits. Tests and the simulation pass in their own. */
@NullMarked
package io.actd.persistence.environment;

import org.jspecify.annotations.NullMarked;
