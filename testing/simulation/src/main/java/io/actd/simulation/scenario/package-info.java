/**
 * Known bugs of etcd as simulations. Each scenario repeatedly brings members into the situation of the bug, and reports whether
 * it reached the situation. The names are those of the track record ({@code testing/simulate --scenario D1}).
 */
@NullMarked
package io.actd.simulation.scenario;

import org.jspecify.annotations.NullMarked;
