/** Tests of the Raft core: one per statement of the paper, golden scenarios, and simulations with random faults. */
@NullMarked
package io.actd.raft;

import org.jspecify.annotations.NullMarked;
