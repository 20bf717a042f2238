/** The actors that write the log to disk and read it back. */
@NullMarked
package io.actd.actors.wal;

import org.jspecify.annotations.NullMarked;
