/**
 * Runs many simulations in parallel, aggregates their results, and shrinks failing simulations. Used by
 * {@code testing/simulate}, {@code testing/soak} and the tests.
 */
@NullMarked
package io.actd.simulation.runner;

import org.jspecify.annotations.NullMarked;
