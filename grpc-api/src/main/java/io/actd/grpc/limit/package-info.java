/**
 * Limits on the connections of clients and on what they send. {@link io.actd.grpc.limit.ClientLimits} counts clients that exceed
 * them.
 */
@NullMarked
package io.actd.grpc.limit;

import org.jspecify.annotations.NullMarked;
