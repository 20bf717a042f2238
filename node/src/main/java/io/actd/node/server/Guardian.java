package io.actd.node.server;

import io.actd.actors.Member;
import io.actd.actors.member.MemberConfig;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The guardian actor. It waits until the identity of this member is known, then becomes the {@link Member}. The actor
 * system starts earlier because a joining member needs it to query its peers.
 */
final class Guardian {
    record Start(MemberConfig config) {}

    private Guardian() {}

    /** Accepts {@link Start} once, and {@link Member.Stop} at any time. */
    static Behavior<Object> create(Function<MemberConfig, Behavior<Member.Command>> member) {
        return Behaviors.receive(Object.class)
                .onMessage(Start.class, start -> member.apply(start.config()).unsafeCast())
                .onMessage(Member.Stop.class, Guardian::stop)
                .build();
    }

    private static Behavior<Object> stop(Member.Stop stop) {
        stop.replyTo().tell(Done.getInstance());
        return Behaviors.stopped();
    }
}
