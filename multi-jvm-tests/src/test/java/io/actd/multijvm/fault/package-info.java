/**
 * Fault tests. Each class starts a cluster with the devices that its faults need, and its tests use that cluster in
 * turn. After each test, {@code FaultCluster} checks that all guarantees have held.
 */
@NullMarked
package io.actd.multijvm.fault;

import org.jspecify.annotations.NullMarked;
