/** The deletion of compacted revisions, and the hash of those that remain. {@code Compactor} starts both. */
@NullMarked
package io.actd.persistence.mvcc.compaction;

import org.jspecify.annotations.NullMarked;
