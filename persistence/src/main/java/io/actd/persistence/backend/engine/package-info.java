/** One database of LevelDB or RocksDB, which {@code LevelDbBackend} opens, and the checks of its files. */
@NullMarked
package io.actd.persistence.backend.engine;

import org.jspecify.annotations.NullMarked;
