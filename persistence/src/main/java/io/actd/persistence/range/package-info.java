/** Reads the key-values of a response from the store, at once or in chunks. Start at {@link io.actd.persistence.range.DeferredResponse}. */
@NullMarked
package io.actd.persistence.range;

import org.jspecify.annotations.NullMarked;
