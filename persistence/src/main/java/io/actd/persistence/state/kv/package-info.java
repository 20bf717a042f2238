/** The operations on keys (spec store.md). */
@NullMarked
package io.actd.persistence.state.kv;

import org.jspecify.annotations.NullMarked;
