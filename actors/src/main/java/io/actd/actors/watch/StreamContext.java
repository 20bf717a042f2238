package io.actd.actors.watch;

import org.apache.pekko.actor.typed.javadsl.ActorContext;

/** What the parts of one {@link WatchStream} share. Only the source may be used outside the stream's actor. */
record StreamContext(
        ActorContext<WatchStream.Command> actor,
        WatchSource source,
        WatchSettings settings,
        Watchers watchers,
        ResponseQueue outgoing) {}
