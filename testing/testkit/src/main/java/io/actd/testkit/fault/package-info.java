/**
 * The faults and scenarios that the simulation, the tests with real processes and the benchmark of failures share.
 *
 * <p>A {@link io.actd.testkit.fault.Scenario} says what happens to a cluster and what must follow. Each
 * {@link io.actd.testkit.fault.Cluster} knows how to do that to its kind of members.
 */
@NullMarked
package io.actd.testkit.fault;

import org.jspecify.annotations.NullMarked;
