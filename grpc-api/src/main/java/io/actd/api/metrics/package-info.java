/** The events that the client ports count. */
@NullMarked
package io.actd.api.metrics;

import org.jspecify.annotations.NullMarked;
