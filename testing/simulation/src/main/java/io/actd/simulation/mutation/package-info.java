/**
 * Mutation testing: injects known bugs into a copy of the sources, to verify that the simulation finds them
 * ({@code testing/mutation-test}). Each bug is a patch in {@code testing/simulation/mutants}.
 */
@NullMarked
package io.actd.simulation.mutation;

import org.jspecify.annotations.NullMarked;
