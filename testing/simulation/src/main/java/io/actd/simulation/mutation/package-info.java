/**
 * Puts known bugs into a copy of the product, to test that the simulation finds them ({@code testing/mutation-test}). Each bug is a patch in
 * {@code testing/simulation/mutants}.
 */
@NullMarked
package io.actd.simulation.mutation;

import org.jspecify.annotations.NullMarked;
