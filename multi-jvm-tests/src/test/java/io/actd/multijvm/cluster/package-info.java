/**
 * A cluster of real processes, and the faults that tests inject into it.
 *
 * <p>In a test with partitions, each member advertises a proxy of {@link io.actd.testkit.Network}, which also has the
 * links of {@code actd-junit5}. A test can therefore block each direction between any two members.
 */
@NullMarked
package io.actd.multijvm.cluster;

import org.jspecify.annotations.NullMarked;
