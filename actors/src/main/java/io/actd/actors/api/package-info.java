/**
 * The interfaces of a running member, one per purpose, and the types they use. The actors and the gRPC layer depend
 * only on the interfaces they need.
 */
@NullMarked
package io.actd.actors.api;

import org.jspecify.annotations.NullMarked;
