package io.actd.simulation.scheduler;

import io.actd.persistence.wal.WalBatch;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.setup.Setup;
import org.apache.pekko.persistence.journal.EventAdapter;
import org.apache.pekko.persistence.journal.EventSeq;

/**
 * Shows a reader all batches that a member's log recovers and writes, without changing them. Pekko creates it by the name of its
 * class.
 */
public final class ObservedJournal implements EventAdapter {
    /** Gets each batch, in order. */
    public interface Listener {
        /** The log contained this batch when it was read at the start. */
        void onRecovered(WalBatch batch);

        /** The batch is about to be written; all batches written before it by this process are durable. */
        void onWrite(WalBatch batch);
    }

    /** A reader that does nothing. */
    public static final Listener NO_OP = new Listener() {
        @Override
        public void onRecovered(WalBatch batch) {}

        @Override
        public void onWrite(WalBatch batch) {}
    };

    /** Passes a reader to an actor system. */
    static final class ListenerSetup extends Setup {
        private final Listener listener;

        ListenerSetup(Listener listener) {
            this.listener = listener;
        }
    }

    private final Listener listener;

    public ObservedJournal(ExtendedActorSystem system) {
        this.listener = system.settings()
                .setup()
                .get(ListenerSetup.class)
                .orElseThrow(() -> new IllegalStateException("nobody reads along"))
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
