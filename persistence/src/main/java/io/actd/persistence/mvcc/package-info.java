/**
 * The multi-version store: the key index on the heap, and the revisions in the backend. {@code MvccStore} is the entry
 * point.
 */
@NullMarked
package io.actd.persistence.mvcc;

import org.jspecify.annotations.NullMarked;
