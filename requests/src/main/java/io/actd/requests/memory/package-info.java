/**
 * Divides the memory budgets of a member among its clients and their connections (ADR 18). Start at
 * {@link io.actd.requests.memory.ClientMemory}.
 */
@NullMarked
package io.actd.requests.memory;

import org.jspecify.annotations.NullMarked;
