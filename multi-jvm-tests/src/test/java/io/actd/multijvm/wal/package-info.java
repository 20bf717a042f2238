/** Tests members with a damaged log. */
@NullMarked
package io.actd.multijvm.wal;

import org.jspecify.annotations.NullMarked;
