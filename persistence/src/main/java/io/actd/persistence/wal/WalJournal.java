package io.actd.persistence.wal;

import com.typesafe.config.Config;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.dispatch.Futures;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.PersistentRepr$;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Exposes the WAL as a Pekko Persistence journal. Each event is a {@link WalBatch}, written by one {@link Wal#append}.
 *
 * <p>It serves one persistence id, {@value #PERSISTENCE_ID}, and blocks on a dedicated dispatcher, so its futures are
 * already complete when it returns them. Events are never serialized. Sequence numbers are not stored: the recovered
 * content is replayed once, as batches numbered from 1, and writes continue from there. Deletion is a no-op, because
 * snapshots release segments. A failed write or sync stops the persistent actor, and every later write fails too. Pekko
 * turns an exception that a method throws into a failed future.
 */
public final class WalJournal extends AsyncWriteJournal {
    /** The only persistence id. */
    public static final String PERSISTENCE_ID = "wal";

    /** The configuration path of this plugin. */
    public static final String PLUGIN_ID = "actd.wal-journal";

    private static final int ENTRIES_PER_EVENT = 1000;

    private @Nullable List<WalBatch> toReplay;
    private long sequenceNr;

    /** Creates the journal. Pekko calls this with the plugin's configuration. */
    public WalJournal(Config config) {}

    @Override
    public Future<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> messages) {
        for (var write : messages) {
            for (var event : CollectionConverters.asJava(write.payload())) append(event);
        }
        return Futures.successful(List.of());
    }

    @Override
    public Future<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
        return Futures.successful(null);
    }

    @Override
    public Future<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr) {
        return Futures.successful(sequenceNr == 0 ? recovered(persistenceId).size() : sequenceNr);
    }

    @Override
    public Future<Void> doAsyncReplayMessages(
            String persistenceId, long fromSequenceNr, long toSequenceNr, long max, Consumer<PersistentRepr> replay) {
        var batches = recovered(persistenceId);
        for (long nr = Math.max(1, fromSequenceNr); nr <= Math.min(toSequenceNr, batches.size()); nr++) {
            replay.accept(repr(batches.get((int) nr - 1), nr));
        }
        sequenceNr = batches.size();
        toReplay = null;
        wal().releaseRecovered();
        return Futures.successful(null);
    }

    private void append(PersistentRepr event) {
        checkId(event.persistenceId());
        if (event.sequenceNr() <= sequenceNr) {
            throw new IllegalStateException("event " + event.sequenceNr() + " written after " + sequenceNr);
        }
        wal().append((WalBatch) event.payload());
        sequenceNr = event.sequenceNr();
    }

    private List<WalBatch> recovered(String persistenceId) {
        checkId(persistenceId);
        if (toReplay == null) toReplay = wal().recovered().asBatches(ENTRIES_PER_EVENT);
        return toReplay;
    }

    private Wal wal() {
        return WalExtension.get(context().system()).wal();
    }

    private static void checkId(String persistenceId) {
        if (!persistenceId.equals(PERSISTENCE_ID)) {
            throw new IllegalArgumentException("this journal is for " + PERSISTENCE_ID + ", not " + persistenceId);
        }
    }

    private static PersistentRepr repr(WalBatch batch, long nr) {
        return PersistentRepr$.MODULE$.apply(
                batch, nr, PERSISTENCE_ID, PersistentRepr$.MODULE$.Undefined(), false, ActorRef.noSender(), "");
    }
}
