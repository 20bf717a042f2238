/** The hosts of a simulated cluster, with their disks, clocks and network. They run the production code of a member. */
@NullMarked
package io.actd.simulation.cluster;

import org.jspecify.annotations.NullMarked;
