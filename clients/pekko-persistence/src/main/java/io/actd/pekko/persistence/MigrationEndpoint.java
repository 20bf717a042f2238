package io.actd.pekko.persistence;

import com.typesafe.config.ConfigValueFactory;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.JournalMigration.Plugins;
import io.actd.pekko.persistence.MigrationActor.Identity;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongFunction;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.EventAdapters;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByPersistenceIdQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentEventsByTagQuery;
import org.apache.pekko.persistence.query.javadsl.CurrentPersistenceIdsQuery;
import org.apache.pekko.persistence.query.javadsl.ReadJournal;
import org.apache.pekko.stream.javadsl.Source;
import org.jspecify.annotations.Nullable;

/** The source or the target of a migration. Its methods block, and are thread-safe. */
final class MigrationEndpoint {
    /** Plugins have shorter timeouts of their own. This one ends the wait for a plugin that has not started. */
    static final long TIMEOUT_MINUTES = 2;

    private static final String JDBC_READ_JOURNAL = "org.apache.pekko.persistence.jdbc.query.JdbcReadJournalProvider";

    private final ActorSystem system;
    private final Plugins plugins;
    private final ReadJournal queries;
    private final EventAdapters adapters;
    private final boolean isActdJournal;
    private final boolean isActdSnapshotStore;

    MigrationEndpoint(ActorSystem system, Plugins plugins) {
        this.system = system;
        this.plugins = plugins;
        var config = system.settings().config();
        this.isActdJournal = NamedPlugins.classOf(config, plugins.journal()).equals(ActdJournal.class.getName());
        this.isActdSnapshotStore =
                NamedPlugins.classOf(config, plugins.snapshotStore()).equals(ActdSnapshotStore.class.getName());
        this.queries = PersistenceQuery.get(system).getReadJournalFor(ReadJournal.class, plugins.readJournal());
        this.adapters = Persistence.get(system).adaptersFor(plugins.journal());
        if (isActdJournal
                && queries instanceof ActdReadJournal
                && !sameStore(plugins.journal(), plugins.readJournal())) {
            throw new IllegalArgumentException(plugins.readJournal() + " does not read the store of "
                    + plugins.journal() + "; set " + plugins.readJournal() + ".write-plugin = " + plugins.journal());
        }
    }

    private boolean sameStore(String pluginId, String otherPluginId) {
        return ActdStore.forPlugin(system, pluginId).equals(ActdStore.forPlugin(system, otherPluginId));
    }

    private <Q> Q query(Class<Q> type) {
        if (type.isInstance(queries)) return type.cast(queries);
        throw new IllegalArgumentException(plugins.readJournal() + " does not implement " + type.getSimpleName());
    }

    Source<String, NotUsed> ids() {
        return query(CurrentPersistenceIdsQuery.class).currentPersistenceIds();
    }

    Source<EventEnvelope, NotUsed> events(String id, long from, long to) {
        if (from > to) return Source.empty();
        return query(CurrentEventsByPersistenceIdQuery.class).currentEventsByPersistenceId(id, from, to);
    }

    Source<EventEnvelope, NotUsed> eventsByTag(String tag) {
        return after(query(CurrentEventsByTagQuery.class), tag, Offset.noOffset());
    }

    /**
     * Like {@link #eventsByTag}, but may include events that an adapter drops. The query of pekko-persistence-jdbc ends
     * after a page whose size an adapter has changed, so a second instance of that plugin reads without adapters.
     */
    Source<EventEnvelope, NotUsed> storedEventsByTag(String tag) {
        var config = system.settings().config().getConfig(plugins.readJournal());
        if (!config.getString("class").equals(JDBC_READ_JOURNAL)) return eventsByTag(tag);
        var id = plugins.readJournal() + "-without-adapters";
        // The plugin takes nothing but the adapters from its write-plugin.
        var withoutAdapters =
                config.withValue("write-plugin", ConfigValueFactory.fromAnyRef("actd.migration-without-adapters"));
        var stored = PersistenceQuery.get(system)
                .getReadJournalFor(CurrentEventsByTagQuery.class, id, withoutAdapters.atPath(id));
        return after(stored, tag, Offset.noOffset());
    }

    /** Repeats the query after its last offset until that offset stays the same, in case the query ends early. */
    private static Source<EventEnvelope, NotUsed> after(CurrentEventsByTagQuery query, String tag, Offset offset) {
        var last = new AtomicReference<>(offset);
        return query.currentEventsByTag(tag, offset)
                .map(event -> {
                    last.set(event.offset());
                    return event;
                })
                .concatLazy(Source.lazySource(() -> offset.equals(last.get())
                        ? Source.<EventEnvelope>empty()
                        : after(query, tag, Objects.requireNonNull(last.get()))));
    }

    boolean sharesEventsWith(MigrationEndpoint other) {
        return isActdJournal && other.isActdJournal && sameStore(plugins.journal(), other.plugins.journal());
    }

    boolean sharesSnapshotsWith(MigrationEndpoint other) {
        return plugins.snapshotStore().equals(other.plugins.snapshotStore());
    }

    long highest(String id) {
        return run(startingAfter(id, 0), new MigrationActor.Recover()).highest();
    }

    /** Asks the journal, and not the read journal. */
    boolean hasEvents(String id) {
        return run(startingAfter(id, 0), new MigrationActor.ReplayFirst()).replayed();
    }

    /** The newest snapshot up to a sequence number, inclusive. */
    @Nullable
    SelectedSnapshot snapshot(String id, long to) {
        if (to < 0) return null;
        var identity = new Identity(id, plugins.journal(), plugins.snapshotStore(), upTo(to));
        return run(identity, new MigrationActor.Recover()).snapshot();
    }

    /** Appends events with consecutive sequence numbers to a journal that ends at {@code highest}. */
    void append(String id, long highest, List<EventEnvelope> events, LongFunction<Set<String>> tags) {
        var payloads = new ArrayList<Object>();
        long previous = highest;
        for (var event : events) {
            payloads.add(payload(event, tags.apply(event.sequenceNr()), previous));
            previous = event.sequenceNr();
        }
        long after = isActdJournal ? highest : events.get(0).sequenceNr() - 1;
        run(startingAfter(id, after), new MigrationActor.Persist(after, payloads));
    }

    private Object payload(EventEnvelope envelope, Set<String> tags, long previous) {
        var event = envelope.event();
        boolean adapterTags = adapters.get(event.getClass()).toJournal(event) instanceof Tagged;
        var payload = tags.isEmpty() || adapterTags ? event : new Tagged(event, tags);
        if (!isActdJournal) {
            if (envelope.getEventMetaData().isPresent()) throw metadataUnsupported();
            return payload;
        }
        var adapter = adapters.get(payload.getClass());
        return new MigratedEvent(envelope, adapter.toJournal(payload), adapter.manifest(payload), previous);
    }

    /** An event that has an adapter may lack a serializer of its own. */
    Object storedForm(Object event) {
        var adapted = adapters.get(event.getClass()).toJournal(event);
        return adapted instanceof Tagged tagged ? tagged.payload() : adapted;
    }

    void deleteEvents(String id, long to) {
        run(startingAfter(id, 0), new MigrationActor.DeleteEvents(to));
    }

    void save(String id, SelectedSnapshot snapshot) {
        if (!isActdSnapshotStore && snapshot.metadata().metadata().isDefined()) throw metadataUnsupported();
        var state = isActdSnapshotStore ? new ActdSnapshotStore.Migrated(snapshot) : snapshot.snapshot();
        var identity = new Identity(id, plugins.journal(), plugins.snapshotStore(), SnapshotSelectionCriteria.none());
        run(identity, new MigrationActor.Save(snapshot.metadata().sequenceNr(), state));
    }

    private static IllegalStateException metadataUnsupported() {
        return new IllegalStateException("the metadata of replicated event sourcing can only be copied to actd");
    }

    private Identity startingAfter(String id, long sequence) {
        return new Identity(id, plugins.journal(), MigrationActor.STARTING_POINT, upTo(sequence));
    }

    private static SnapshotSelectionCriteria upTo(long sequence) {
        return SnapshotSelectionCriteria.create(sequence, Long.MAX_VALUE);
    }

    private MigrationActor.Recovered run(Identity identity, MigrationActor.Task task) {
        var result = new CompletableFuture<MigrationActor.Recovered>();
        var actor = system.actorOf(MigrationActor.props(identity, task, result));
        try {
            return result.orTimeout(TIMEOUT_MINUTES, TimeUnit.MINUTES).join();
        } finally {
            system.stop(actor);
        }
    }
}
