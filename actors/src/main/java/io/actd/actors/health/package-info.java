/** Measures how slow a member is, and moves the leadership and the clients away from it while the others are faster (ADR 26). */
@NullMarked
package io.actd.actors.health;

import org.jspecify.annotations.NullMarked;
