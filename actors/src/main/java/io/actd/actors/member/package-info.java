/** One member: its guardian, its housekeeping actors, and the facade that the API layer calls. */
@NullMarked
package io.actd.actors.member;

import org.jspecify.annotations.NullMarked;
