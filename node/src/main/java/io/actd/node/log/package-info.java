/** Logging in etcd's format, by default one JSON object per line on stderr (spec operations.md §9). */
@NullMarked
package io.actd.node.log;

import org.jspecify.annotations.NullMarked;
