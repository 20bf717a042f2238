/** Collects the bytes of requests within limits of size, memory and time. */
@NullMarked
package io.actd.grpc.limit;

import org.jspecify.annotations.NullMarked;
