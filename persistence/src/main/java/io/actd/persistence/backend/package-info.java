/** The engine under the store: buckets of sorted rows on LevelDB, with a write buffer in front. */
@NullMarked
package io.actd.persistence.backend;

import org.jspecify.annotations.NullMarked;
