/** The actors that write the WAL and read it back. */
@NullMarked
package io.actd.actors.wal;

import org.jspecify.annotations.NullMarked;
