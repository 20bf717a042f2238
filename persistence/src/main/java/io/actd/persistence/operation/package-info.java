/**
 * What every command and query must define. Start at {@link io.actd.persistence.operation.Operation}. The operations
 * themselves are in the packages of their features, below {@code io.actd.persistence.state} and {@code io.actd.actors.request}.
 */
@NullMarked
package io.actd.persistence.operation;

import org.jspecify.annotations.NullMarked;
