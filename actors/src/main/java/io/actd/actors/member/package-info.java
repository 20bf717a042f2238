/** One member: its guardian, its parts, and the door that the API layer uses. */
@NullMarked
package io.actd.actors.member;

import org.jspecify.annotations.NullMarked;
