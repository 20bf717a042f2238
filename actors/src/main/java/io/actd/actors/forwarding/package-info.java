/** Forwards the requests that bypass the log and that only the leader can serve. */
@NullMarked
package io.actd.actors.forwarding;

import org.jspecify.annotations.NullMarked;
