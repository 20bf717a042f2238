/** Builds the data directory of a member from a snapshot, for the commands that work without a member. */
@NullMarked
package io.actd.extensions.api.restore;

import org.jspecify.annotations.NullMarked;
