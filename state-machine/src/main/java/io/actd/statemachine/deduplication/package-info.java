/** Applies a command with a request ID only once. Start at {@link io.actd.statemachine.deduplication.RequestDeduplicator}. */
@NullMarked
package io.actd.statemachine.deduplication;

import org.jspecify.annotations.NullMarked;
