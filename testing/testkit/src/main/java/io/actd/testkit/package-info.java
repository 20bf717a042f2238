/** Helpers for the tests of several modules; no part of the product. */
@NullMarked
package io.actd.testkit;

import org.jspecify.annotations.NullMarked;
