/** Applies a command with a request ID only once. Start at {@link io.actd.persistence.state.deduplication.RequestDeduplicator}. */
@NullMarked
package io.actd.persistence.state.deduplication;

import org.jspecify.annotations.NullMarked;
