package io.actd.peer;

import io.actd.environment.Clock;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.apache.pekko.actor.DeadLetter;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractMatchingBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * Listens for messages that a {@link Link} or Artery could not deliver. Counts them and hands them back to the {@link PeerListener};
 * reports their peer as lost at most every 200 ms. Messages that were already in a socket are lost unnoticed.
 */
final class LossWatch extends AbstractMatchingBehavior<DeadLetter> {
    private static final long PAUSE_NANOS = Duration.ofMillis(200).toNanos();

    private final PeerListener listener;
    private final PeerMetrics metrics;
    private final Clock clock;
    private final Complaints complaints;
    private final Map<Long, Long> toldNanos = new HashMap<>();

    private LossWatch(ActorContext<DeadLetter> context, PeerListener listener, PeerMetrics metrics, Clock clock) {
        super(context);
        this.listener = listener;
        this.metrics = metrics;
        this.clock = clock;
        this.complaints = new Complaints(context.getLog(), clock);
        context.getSystem().eventStream().tell(new EventStream.Subscribe<>(DeadLetter.class, context.getSelf()));
    }

    static Behavior<DeadLetter> create(PeerListener listener, PeerMetrics metrics, Clock clock) {
        return Behaviors.setup(context -> new LossWatch(context, listener, metrics, clock));
    }

    @Override
    public Behavior<DeadLetter> onMessage(DeadLetter letter) {
        if (letter.message() instanceof Outbox.Posted posted) onUndelivered(posted.packet());
        return this;
    }

    private void onUndelivered(Packet packet) {
        long peer = packet.to();
        metrics.sendFailed(peer);
        if (packet instanceof Packet.Letter letter) listener.unsent(letter.message());
        long now = clock.nanoTime();
        var told = toldNanos.get(peer);
        if (told != null && now - told < PAUSE_NANOS) return;
        toldNanos.put(peer, now);
        complaints.about(
                Long.toHexString(peer), "messages to member " + Long.toHexString(peer) + " can not be delivered");
        listener.lost(peer);
    }
}
