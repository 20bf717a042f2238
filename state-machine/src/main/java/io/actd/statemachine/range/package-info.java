/**
 * Reads the key-values of a response from the store, at once or in chunks. Start at
 * {@link io.actd.statemachine.range.DeferredResponse}.
 */
@NullMarked
package io.actd.statemachine.range;

import org.jspecify.annotations.NullMarked;
