/**
 * The key index: a B+ tree on the heap from each key to its revisions. Other modules read it through
 * {@code IndexReader}.
 */
@NullMarked
package io.actd.persistence.mvcc.index;

import org.jspecify.annotations.NullMarked;
