package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.OutcomeUnknownException;
import io.actd.client.Store;
import io.actd.client.StoreUnavailableException;
import java.util.ConcurrentModificationException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.persistence.query.Offset;

/**
 * Commits the writes of a projection's handler together with the offset. Each transaction requires that the offset is
 * still the one that this writer has last read or written, which fences a second instance of the projection.
 * The calls block, and must not overlap.
 */
final class ProjectionWriter<E> {
    private static final int MAX_CONFLICTS = 100;

    private final Store store;
    private final Keys offsetKey;
    private final Function<E, Offset> offsetOf;
    private final ActdProjection.Handler<E> handler;

    /** The mod revision of the offset's key; 0 if the key does not exist. */
    private long offsetRevision;

    ProjectionWriter(
            Store store,
            String offsetKey,
            Optional<KeyValue> stored,
            Function<E, Offset> offsetOf,
            ActdProjection.Handler<E> handler) {
        this.store = store;
        this.offsetKey = Keys.key(offsetKey);
        this.offsetRevision = modRevision(stored);
        this.offsetOf = offsetOf;
        this.handler = handler;
    }

    static long modRevision(Optional<KeyValue> stored) {
        return stored.map(KeyValue::modRevision).orElse(0L);
    }

    static Optional<Offset> offset(Optional<KeyValue> stored) {
        try {
            return stored.map(offset -> Offset.sequence(offset.asLong()));
        } catch (NumberFormatException e) {
            throw new IllegalStateException(
                    "the offset in " + stored.orElseThrow().key() + " is not a decimal number", e);
        }
    }

    /**
     * Commits the envelopes in one transaction if that succeeds, and otherwise each half in turn. So a batch never fails
     * because of its size, and the envelopes before one that always fails are committed.
     */
    void write(List<E> batch) {
        try {
            int attempts = batch.size() == 1 ? MAX_CONFLICTS : 1;
            for (int i = 0; i < attempts; i++) if (commit(batch)) return;
            throw new IllegalStateException("other clients keep changing the keys that the handler reads");
        } catch (ConcurrentModificationException | StoreUnavailableException | OutcomeUnknownException e) {
            throw e; // a smaller batch would not help
        } catch (RuntimeException e) {
            if (batch.size() == 1)
                throw new IllegalStateException("failed to process the envelope at " + offsetOf.apply(batch.get(0)), e);
        }
        write(batch.subList(0, batch.size() / 2));
        write(batch.subList(batch.size() / 2, batch.size()));
    }

    /** Returns false, and writes nothing, if a key has changed since the handler has read it. */
    private boolean commit(List<E> batch) {
        var transaction = new ProjectionTransaction(store);
        for (var envelope : batch) handler.process(transaction, envelope);
        long offset = KeyFeed.value(offsetOf.apply(batch.get(batch.size() - 1)));
        var result = transaction
                .build()
                .and(offsetKey.hasModRevision(offsetRevision))
                .then(Op.put(offsetKey.from(), Bytes.of(offset)))
                .otherwise(Op.get(offsetKey))
                .commit();
        if (result.succeeded()) offsetRevision = result.revision();
        else if (modRevision(result.getResult(0).first()) != offsetRevision)
            throw new ConcurrentModificationException(
                    "another instance or an operator has changed the offset in " + offsetKey.from());
        return result.succeeded();
    }
}
