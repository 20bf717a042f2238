/**
 * Builds a member's files outside a running member: first the store, then a WAL that continues after it. Used by
 * {@code actdutl}, and at startup for a directory that etcd's tools have restored.
 */
@NullMarked
package io.actd.statemachine.restore;

import org.jspecify.annotations.NullMarked;
