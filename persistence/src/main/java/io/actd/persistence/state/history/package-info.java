/** The operations on past revisions: their times, their changes, undo and compaction. */
@NullMarked
package io.actd.persistence.state.history;

import org.jspecify.annotations.NullMarked;
