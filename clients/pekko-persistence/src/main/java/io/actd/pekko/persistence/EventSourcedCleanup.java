package io.actd.pekko.persistence;

import io.actd.pekko.ActdStore;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.ClassicActorSystemProvider;

/**
 * Deletes entities for good, without starting their actors. It is named after the tool of Pekko's JDBC, R2DBC and
 * Cassandra plugins. Thread-safe.
 *
 * <pre>{@code
 * new EventSourcedCleanup(system).deleteAll("Cart|42")
 * }</pre>
 */
public final class EventSourcedCleanup {
    private final EventDeleter events;
    private final DurableStateCleanup states;

    /** Uses the store and the prefix that the actor system configures under {@code actd}. */
    public EventSourcedCleanup(ClassicActorSystemProvider system) {
        var shared = ActdStore.get(system);
        this.events = new EventDeleter(shared.store().async(), new JournalKeys(shared.prefix()));
        this.states = new DurableStateCleanup(system);
    }

    /**
     * Deletes every key of a persistence ID: its events, their tags, its highest sequence number, its snapshots and its
     * durable state. The events and snapshots disappear in one transaction. An entity that is replaying its events at
     * that moment fails to recover.
     *
     * <p>If the entity is running, its next write fails. An entity that starts later is empty, and its first event has
     * the sequence number 1.
     *
     * @return completes when no key remains, also if there was none. After a {@link io.actd.client.StoreException},
     *     call the method again.
     */
    public CompletionStage<Done> deleteAll(String persistenceId) {
        return events.deleteAll(persistenceId).thenCompose(done -> states.deleteState(persistenceId));
    }
}
