/** Reads and corrupts the WAL files of stopped members. */
@NullMarked
package io.actd.multijvm.wal;

import org.jspecify.annotations.NullMarked;
