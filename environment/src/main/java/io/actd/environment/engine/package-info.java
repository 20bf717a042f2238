/** The door to a storage engine: buckets of sorted rows. The real engines are in {@code io.actd.backend}. */
@NullMarked
package io.actd.environment.engine;

import org.jspecify.annotations.NullMarked;
