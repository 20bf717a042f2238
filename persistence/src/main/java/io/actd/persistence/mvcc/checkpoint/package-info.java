/** {@code IndexCheckpoint} saves the key index, and {@code StoreLoader} rebuilds it when a store is opened. */
@NullMarked
package io.actd.persistence.mvcc.checkpoint;

import org.jspecify.annotations.NullMarked;
