/** The lessor, which keeps the clock of leases and ends expired ones. */
@NullMarked
package io.actd.actors.lease;

import org.jspecify.annotations.NullMarked;
