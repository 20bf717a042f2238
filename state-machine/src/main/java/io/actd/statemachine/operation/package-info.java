/**
 * What every command and query must define. Start at {@link io.actd.statemachine.operation.Operation}. The operations
 * themselves are in the packages of their features, below {@code io.actd.statemachine} and {@code io.actd.requests}.
 */
@NullMarked
package io.actd.statemachine.operation;

import org.jspecify.annotations.NullMarked;
