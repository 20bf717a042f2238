/**
 * The metrics of a member, under etcd's names (spec operations.md §8), kept and encoded by the Prometheus Java client.
 */
@NullMarked
package io.actd.node.metrics;

import org.jspecify.annotations.NullMarked;
