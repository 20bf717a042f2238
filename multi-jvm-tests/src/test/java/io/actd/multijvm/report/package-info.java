/** The counts that tests collect for {@code docs/design/test-results.md}. */
@NullMarked
package io.actd.multijvm.report;

import org.jspecify.annotations.NullMarked;
