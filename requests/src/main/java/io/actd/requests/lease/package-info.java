/** The operations that need the remaining TTL of a lease, which only the leader knows (spec leases.md). */
@NullMarked
package io.actd.requests.lease;

import org.jspecify.annotations.NullMarked;
