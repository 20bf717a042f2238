/** The {@link io.actd.actors.lease.Lessor}, which renews leases and revokes expired ones on the leader. */
@NullMarked
package io.actd.actors.lease;

import org.jspecify.annotations.NullMarked;
