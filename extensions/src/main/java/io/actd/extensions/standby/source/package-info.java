/**
 * The network between a standby and its source. {@link io.actd.extensions.standby.source.SourceTransport} is all that
 * the standby sees of it. {@code GrpcTransport} implements it with sockets, and the simulation with virtual time.
 */
@NullMarked
package io.actd.extensions.standby.source;

import org.jspecify.annotations.NullMarked;
