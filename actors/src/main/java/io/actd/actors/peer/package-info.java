/**
 * The messages between members, and the interfaces through which the actors exchange them. {@link PeerTransport} sends
 * a {@link PeerMessage}, {@link PeerListener} receives it, and {@link PeerQueries} matches responses to requests.
 *
 * <p>A {@link PeerNetwork} connects a member to its peers. The package {@code transport} implements it over TCP, and
 * starts the actors of {@code pekkocluster}. This package uses neither of them, so that a simulation can replace both.
 */
@NullMarked
package io.actd.actors.peer;

import org.jspecify.annotations.NullMarked;
