/** The disk space of a store, and its defragmentation. */
@NullMarked
package io.actd.persistence.mvcc.space;

import org.jspecify.annotations.NullMarked;
