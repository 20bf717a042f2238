/** The machines of a simulated cluster, with their disks, clocks and network. They run the members of the product. */
@NullMarked
package io.actd.simulation.cluster;

import org.jspecify.annotations.NullMarked;
