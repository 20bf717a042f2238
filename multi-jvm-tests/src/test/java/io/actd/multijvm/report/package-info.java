/** The counts that tests collect for the totals of {@code testing/soak}. */
@NullMarked
package io.actd.multijvm.report;

import org.jspecify.annotations.NullMarked;
