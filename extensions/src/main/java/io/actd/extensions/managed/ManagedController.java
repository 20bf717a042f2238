package io.actd.extensions.managed;

import io.actd.actors.member.MemberApi;
import io.actd.actors.member.MembershipController;
import io.actd.protocol.extension.MembershipEvent;
import io.actd.protocol.extension.MembershipSettings;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.Behavior;
import org.jspecify.annotations.Nullable;

/**
 * Starts the actors of managed membership. Every member has them, because the log may turn on managed membership at any
 * time.
 *
 * @param flags the settings in the flags; null if this member runs without {@code --voters}
 * @param onEvent receives each change that this member applies after its start
 */
record ManagedController(@Nullable MembershipSettings flags, Consumer<MembershipEvent> onEvent)
        implements MembershipController {
    @Override
    public Runnable start(MemberApi member, Duration electionTimeout, Spawner spawner) {
        var manager = spawner.spawn(MembershipManager.create(member, electionTimeout, this), "membership-manager");
        return () -> manager.tell(MembershipManager.ReachabilityChanged.INSTANCE);
    }

    @Override
    public Optional<Behavior<?>> beforeStop(MemberApi member, Duration electionTimeout, Runnable reportWaiting) {
        return ManagedTable.of(member).isEnabled()
                ? Optional.of(VoteHandover.create(member, electionTimeout, reportWaiting))
                : Optional.empty();
    }
}
