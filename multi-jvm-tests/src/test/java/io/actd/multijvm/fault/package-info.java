/** Fault stories: each injects faults into a cluster of three. {@code Cluster} checks afterwards that all promises held. */
@NullMarked
package io.actd.multijvm.fault;

import org.jspecify.annotations.NullMarked;
