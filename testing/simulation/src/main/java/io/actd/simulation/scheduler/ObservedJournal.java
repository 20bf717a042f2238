package io.actd.simulation.scheduler;

import io.actd.persistence.wal.WalBatch;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.persistence.journal.EventAdapter;
import org.apache.pekko.persistence.journal.EventSeq;

/**
 * An event adapter that passes all batches which a member's WAL recovers and writes to a listener, unchanged. Pekko
 * instantiates it by class name.
 */
public final class ObservedJournal implements EventAdapter {
    /** Receives each batch, in order. */
    public interface Listener {
        /** Called for each batch that is recovered at startup. */
        void onRecovered(WalBatch batch);

        /** Called before a batch is written; all earlier batches of this process are durable. */
        void onWrite(WalBatch batch);
    }

    /** Ignores all batches. */
    public static final Listener NO_OP = new Listener() {
        @Override
        public void onRecovered(WalBatch batch) {}

        @Override
        public void onWrite(WalBatch batch) {}
    };

    /** Passes a listener to an actor system. */
    static final class ListenerSetup extends Setup {
        private final Listener listener;

        ListenerSetup(Listener listener) {
            this.listener = listener;
        }
    }

    private final Listener listener;

    /** Called by Pekko; the system must have been created by {@link SimulatedSystem}. */
    public ObservedJournal(ExtendedActorSystem system) {
        this.listener = system.settings()
                .setup()
                .get(ListenerSetup.class)
                .orElseThrow(() -> new IllegalStateException("the actor system has no ListenerSetup"))
                .listener;
    }

    @Override
    public String manifest(Object event) {
        return "";
    }

    @Override
    public Object toJournal(Object event) {
        listener.onWrite((WalBatch) event);
        return event;
    }

    @Override
    public EventSeq fromJournal(Object event, String manifest) {
        listener.onRecovered((WalBatch) event);
        return EventSeq.single(event);
    }
}
