/** The counts that tests collect for {@code docs/proof.md}. */
@NullMarked
package io.actd.multijvm.report;

import org.jspecify.annotations.NullMarked;
