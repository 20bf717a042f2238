/**
 * Interfaces to the host: clock, files, randomness and memory budgets. Tests and the simulation provide their own
 * implementations.
 */
@NullMarked
package io.actd.persistence.environment;

import org.jspecify.annotations.NullMarked;
