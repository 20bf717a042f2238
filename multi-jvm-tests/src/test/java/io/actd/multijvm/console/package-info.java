/** Drives the web console in Chromium. */
@NullMarked
package io.actd.multijvm.console;

import org.jspecify.annotations.NullMarked;
