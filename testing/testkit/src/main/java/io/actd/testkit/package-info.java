/** Helpers for the tests of several modules; not part of the distribution. */
@NullMarked
package io.actd.testkit;

import org.jspecify.annotations.NullMarked;
