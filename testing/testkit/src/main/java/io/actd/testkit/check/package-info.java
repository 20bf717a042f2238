/** Checks the responses that clients recorded: linearizability, revision order, watch guarantees and lease expiry. */
@NullMarked
package io.actd.testkit.check;

import org.jspecify.annotations.NullMarked;
