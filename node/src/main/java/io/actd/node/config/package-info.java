/**
 * Builds a member's configuration from flag values: validates them in etcd's order and with etcd's messages (spec
 * operations.md §4), then converts them to records. Also computes the IDs of a new cluster (spec OP-38).
 */
@NullMarked
package io.actd.node.config;

import org.jspecify.annotations.NullMarked;
