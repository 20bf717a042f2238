/** Decides whether a failed actor resumes, restarts, or stops the whole member. */
@NullMarked
package io.actd.actors.supervision;

import org.jspecify.annotations.NullMarked;
