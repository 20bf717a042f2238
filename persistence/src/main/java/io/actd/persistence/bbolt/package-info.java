/**
 * Reads and writes bbolt files, the format of etcd's store and snapshots (spec formats.md §4): buckets of records,
 * sorted by unsigned bytes.
 *
 * <pre>
 *   file     = meta meta page*            pages of equal size; a long page overflows into the following ones
 *   meta     = location of the root bucket, page count, checksum
 *   root     = a tree whose records are the buckets: name → root page of the bucket's tree
 *   tree     = branch pages (first key, child page) above leaf pages (key, value)
 * </pre>
 *
 * <p>{@link io.actd.persistence.bbolt.BoltFile} reads them and {@link io.actd.persistence.bbolt.BoltWriter} writes
 * them. Both hold only a few pages in memory, whatever the file size. Numbers are little-endian.
 */
@NullMarked
package io.actd.persistence.bbolt;

import org.jspecify.annotations.NullMarked;
