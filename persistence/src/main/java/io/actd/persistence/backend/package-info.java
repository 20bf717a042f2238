/**
 * The storage under the MVCC store: {@code Backend}, with its buckets of sorted records, their checksums and their
 * damage. The packages below this one implement it.
 */
@NullMarked
package io.actd.persistence.backend;

import org.jspecify.annotations.NullMarked;
