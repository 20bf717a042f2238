/**
 * The replicated part of leases: their TTLs and keys (spec leases.md). Only the leader's lessor knows when they expire.
 */
@NullMarked
package io.actd.statemachine.lease;

import org.jspecify.annotations.NullMarked;
