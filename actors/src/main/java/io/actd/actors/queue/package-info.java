/** The fair queue in which expired leases wait for the lessor, and requests for the scheduler. */
@NullMarked
package io.actd.actors.queue;

import org.jspecify.annotations.NullMarked;
