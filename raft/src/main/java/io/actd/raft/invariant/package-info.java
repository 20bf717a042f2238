/** Invariants that are checked while the server runs. */
@NullMarked
package io.actd.raft.invariant;

import org.jspecify.annotations.NullMarked;
