/** The members and the version of the cluster (spec cluster.md). */
@NullMarked
package io.actd.statemachine.cluster;

import org.jspecify.annotations.NullMarked;
