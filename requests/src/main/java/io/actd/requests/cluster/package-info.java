/** The operations that change or report the members, the leader and the version of the cluster (spec cluster.md). */
@NullMarked
package io.actd.requests.cluster;

import org.jspecify.annotations.NullMarked;
