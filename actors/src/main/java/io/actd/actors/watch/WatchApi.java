package io.actd.actors.watch;

import org.apache.pekko.actor.typed.ActorRef;

/** The door to the watches of a member. */
public interface WatchApi {
    /** Takes {@link WatchHub.Open} for each new stream of watches. */
    ActorRef<WatchHub.Command> watchHub();
}
