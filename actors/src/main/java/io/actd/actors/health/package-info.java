/** Measures how slow a member is, and decides what it does about that and about its other problems (ADR 26). */
@NullMarked
package io.actd.actors.health;

import org.jspecify.annotations.NullMarked;
