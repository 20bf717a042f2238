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
    public interface Reader {
        /** The log contained this batch when it was read at the start. */
        void recovers(WalBatch batch);

        /** The batch is about to be written; all batches written before it by this process are durable. */
        void writes(WalBatch batch);
    }

    /** A reader that does nothing. */
    public static final Reader NOBODY = new Reader() {
        @Override
        public void recovers(WalBatch batch) {}

        @Override
        public void writes(WalBatch batch) {}
    };

    /** Passes a reader to an actor system. */
    static final class ReaderSetup extends Setup {
        private final Reader reader;

        ReaderSetup(Reader reader) {
            this.reader = reader;
        }
    }

    private final Reader reader;

    public ObservedJournal(ExtendedActorSystem system) {
        this.reader = system.settings()
                .setup()
                .get(ReaderSetup.class)
                .orElseThrow(() -> new IllegalStateException("nobody reads along"))
                .reader;
    }

    @Override
    public String manifest(Object event) {
        return "";
    }

    @Override
    public Object toJournal(Object event) {
        reader.writes((WalBatch) event);
        return event;
    }

    @Override
    public EventSeq fromJournal(Object event, String manifest) {
        reader.recovers((WalBatch) event);
        return EventSeq.single(event);
    }
}
