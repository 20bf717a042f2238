/** The storage under the MVCC store: buckets of sorted records on LevelDB or RocksDB, behind a write buffer. */
@NullMarked
package io.actd.persistence.backend;

import org.jspecify.annotations.NullMarked;
