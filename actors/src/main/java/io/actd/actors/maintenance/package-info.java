/** Keeps a member from running out of space: automatic compaction and the NOSPACE alarm. */
@NullMarked
package io.actd.actors.maintenance;

import org.jspecify.annotations.NullMarked;
