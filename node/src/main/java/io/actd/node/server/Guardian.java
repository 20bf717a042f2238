package io.actd.node.server;

import io.actd.actors.Member;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The guardian of a member's actor system. The system serves the health checks while the data directory is prepared, so the guardian
 * becomes the {@link Member} only afterwards.
 */
final class Guardian {
    record Start(Behavior<Member.Command> member) {}

    private Guardian() {}

    /** Keeps the requests that arrive in the moment between the opening of the peer ports and {@link Start}. */
    static Behavior<Object> create() {
        return Behaviors.withStash(
                Integer.MAX_VALUE,
                early -> Behaviors.receiveMessage(message -> {
                    if (message instanceof Start(var member)) return early.unstashAll(member.unsafeCast());
                    early.stash(message);
                    return Behaviors.same();
                }));
    }
}
