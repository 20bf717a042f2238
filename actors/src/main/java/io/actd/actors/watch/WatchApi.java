package io.actd.actors.watch;

import org.apache.pekko.actor.typed.ActorRef;

/** The watch interface of a member. */
public interface WatchApi {
    /** Returns the hub, which expects a {@link WatchHub.Open} for each new Watch RPC. */
    ActorRef<WatchHub.Command> watchHub();
}
