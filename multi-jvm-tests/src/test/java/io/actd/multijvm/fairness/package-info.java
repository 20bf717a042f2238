/** A modest client beside aggressors. */
@NullMarked
package io.actd.multijvm.fairness;

import org.jspecify.annotations.NullMarked;
