/** The operations on keys (spec store.md). */
@NullMarked
package io.actd.statemachine.kv;

import org.jspecify.annotations.NullMarked;
