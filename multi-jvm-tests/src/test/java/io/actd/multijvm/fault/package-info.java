/**
 * Fault tests. Each injects faults into a running cluster; {@code FaultCluster} checks afterwards that all guarantees
 * held.
 */
@NullMarked
package io.actd.multijvm.fault;

import org.jspecify.annotations.NullMarked;
