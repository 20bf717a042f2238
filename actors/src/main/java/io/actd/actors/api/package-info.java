/**
 * The doors of a running member, which are its interfaces, each for one purpose; and the types they use. Each actor,
 * and the layer that speaks to clients, holds only the doors it needs.
 */
@NullMarked
package io.actd.actors.api;

import org.jspecify.annotations.NullMarked;
