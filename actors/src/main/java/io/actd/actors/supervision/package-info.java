/** Decides whether a failed actor restarts, and whether its member reopens or ends. */
@NullMarked
package io.actd.actors.supervision;

import org.jspecify.annotations.NullMarked;
