/**
 * Known etcd bugs as simulations. Each scenario repeatedly drives members into the situation of the bug, and reports
 * whether it got there. The names are those of the track record ({@code testing/simulate --scenario D1}).
 */
@NullMarked
package io.actd.simulation.scenario;

import org.jspecify.annotations.NullMarked;
