/** The events that the client ports count. */
@NullMarked
package io.actd.grpc.metrics;

import org.jspecify.annotations.NullMarked;
