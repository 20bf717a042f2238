/**
 * Runs many simulations on all cores, sums their results, and finds the smallest part of a failing simulation that still fails.
 * {@code testing/simulate}, {@code testing/soak} and the checks use it.
 */
@NullMarked
package io.actd.simulation.runner;

import org.jspecify.annotations.NullMarked;
