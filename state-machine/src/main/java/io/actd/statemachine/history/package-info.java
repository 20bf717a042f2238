/** The operations on past revisions: their times, their changes, undo and compaction. */
@NullMarked
package io.actd.statemachine.history;

import org.jspecify.annotations.NullMarked;
