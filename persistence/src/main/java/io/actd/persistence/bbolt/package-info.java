/**
 * The files of bbolt, in which etcd keeps its store and its snapshots (spec formats.md §4): buckets of rows, sorted by
 * unsigned bytes.
 *
 * <pre>
 *   file     = meta meta page*            pages of equal size; an overlong page goes on over those behind it
 *   meta     = where the root bucket is, how many pages there are, a checksum
 *   root     = a tree whose rows are the buckets: name → root page of the bucket's own tree
 *   tree     = branch pages (first key, page of the child) above leaf pages (key, value)
 * </pre>
 *
 * {@link io.actd.persistence.bbolt.BoltFile} reads them, {@link io.actd.persistence.bbolt.BoltWriter} writes them. Both hold a few pages in memory,
 * however large the file is. Numbers are little endian.
 */
@NullMarked
package io.actd.persistence.bbolt;

import org.jspecify.annotations.NullMarked;
