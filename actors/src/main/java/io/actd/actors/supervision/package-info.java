/** Supervision: decides whether a failed actor goes on or the whole member stops. */
@NullMarked
package io.actd.actors.supervision;

import org.jspecify.annotations.NullMarked;
