/** Opens the WAL and the store when a member starts, or creates them. Called by the guardian. */
@NullMarked
package io.actd.actors.recovery;

import org.jspecify.annotations.NullMarked;
