package io.actd.actors.member;

import io.actd.protocol.ExtensionApi;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;

/**
 * The actors with which an extension changes the membership without an operator. A member with manual membership has
 * none.
 */
@ExtensionApi
public interface MembershipController {
    /** Leaves all changes to the operator. */
    MembershipController NONE = new MembershipController() {};

    /**
     * Spawns children of the member's guardian. A child is restarted after an exception, and stops before the files are
     * closed.
     */
    interface Spawner {
        <T> ActorRef<T> spawn(Behavior<T> behavior, String name);
    }

    /**
     * Starts the actors of a member that has opened its files. Returns what to run when {@link MemberApi#reachability}
     * changes.
     */
    default Runnable start(MemberApi member, Duration electionTimeout, Spawner spawner) {
        return () -> {};
    }

    /**
     * Returns an actor that a graceful stop waits for, before a leader transfers its leadership. The actor must stop
     * itself.
     *
     * @param member already reports that it is stopping
     * @param reportWaiting makes the member also report that it waits for other members to take over, until the actor
     *     stops
     */
    default Optional<Behavior<?>> beforeStop(MemberApi member, Duration electionTimeout, Runnable reportWaiting) {
        return Optional.empty();
    }
}
