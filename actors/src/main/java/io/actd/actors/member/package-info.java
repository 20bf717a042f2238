/** A member as its process and its actors see it: its configuration, its API, and why it exits. */
@NullMarked
package io.actd.actors.member;

import org.jspecify.annotations.NullMarked;
