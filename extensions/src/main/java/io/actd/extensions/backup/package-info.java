/**
 * The member's side of a continuous backup: the ReadLog method, which returns the entries that the member has applied.
 * The backup itself runs in {@code actdctl backup run}.
 */
@NullMarked
package io.actd.extensions.backup;

import org.jspecify.annotations.NullMarked;
