/** Simulates a whole cluster of real members on one thread in virtual time, with clients, faults and checkers. */
@NullMarked
package io.actd.simulation;

import org.jspecify.annotations.NullMarked;
