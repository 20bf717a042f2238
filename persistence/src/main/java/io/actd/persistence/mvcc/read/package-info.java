/** Reads of ranges and of past events, which {@code StoreReader} opens, and the cache of records. */
@NullMarked
package io.actd.persistence.mvcc.read;

import org.jspecify.annotations.NullMarked;
