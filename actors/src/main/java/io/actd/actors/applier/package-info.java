/** The MVCC applier, and the keeper that writes the store to disk. */
@NullMarked
package io.actd.actors.applier;

import org.jspecify.annotations.NullMarked;
