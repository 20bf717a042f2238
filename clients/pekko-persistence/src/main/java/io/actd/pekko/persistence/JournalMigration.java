package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.EntityMigration.join;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Copies events and snapshots from one set of Pekko's persistence plugins to another, and verifies the copy. It keeps
 * sequence numbers and tags, and also timestamps if the target is actd. It never changes the source. No application may
 * use either side meanwhile. {@link DurableStateMigration} copies durable states.
 *
 * <pre>{@code
 * new JournalMigration(system, Plugins.JDBC, Plugins.ACTD).run(Map.of("sale", 2000L), Set.of(), System.out::println);
 * }</pre>
 */
public final class JournalMigration {
    /** The IDs of the plugins of one side, which are their paths in the configuration. */
    public record Plugins(String journal, String readJournal, String snapshotStore) {
        /** The plugins of this module. */
        public static final Plugins ACTD = new Plugins("actd.journal", ActdReadJournal.IDENTIFIER, "actd.snapshot");

        /** The plugins of pekko-persistence-jdbc. */
        public static final Plugins JDBC = new Plugins("jdbc-journal", "jdbc-read-journal", "jdbc-snapshot-store");
    }

    /**
     * How far a run has come.
     *
     * @param verifiedEntities includes the entities that an earlier run has copied
     * @param copiedEvents counts only what this run has written, as does {@code copiedSnapshots}
     */
    public record Progress(long verifiedEntities, long totalEntities, long copiedEvents, long copiedSnapshots) {}

    /**
     * The result of a complete run.
     *
     * @param lastOffsets the target's offset of the last event of each tag that has events. A projection that had
     *     processed all events of the source continues after it.
     */
    public record Report(Progress progress, Map<String, Offset> lastOffsets) {}

    private record EventId(String id, long sequence) {
        static EventId of(EventEnvelope event) {
            return new EventId(event.persistenceId().intern(), event.sequenceNr());
        }
    }

    private record Copied(long events, long snapshots) {
        Progress addTo(Progress before) {
            return new Progress(
                    before.verifiedEntities + 1,
                    before.totalEntities,
                    before.copiedEvents + events,
                    before.copiedSnapshots + snapshots);
        }
    }

    private final ActorSystem system;
    private final MigrationEndpoint source;
    private final MigrationEndpoint target;

    /**
     * Starts the plugins of both sides.
     *
     * @param system a classic actor system with the application's serializers and event adapters
     * @throws IllegalArgumentException if both sides have the same journal or read journal, if two journals of actd
     *     have the same store and prefix, or if a read journal of actd has another store than its journal
     * @throws com.typesafe.config.ConfigException if a plugin is not configured
     */
    public JournalMigration(ActorSystem system, Plugins source, Plugins target) {
        if (source.journal.equals(target.journal) || source.readJournal.equals(target.readJournal)) {
            throw new IllegalArgumentException("source and target need different journals and read journals");
        }
        this.system = system;
        this.source = new MigrationEndpoint(system, source);
        this.target = new MigrationEndpoint(system, target);
        if (this.source.sharesEventsWith(this.target)) {
            throw new IllegalArgumentException(
                    source.journal + " and " + target.journal + " have the same endpoints and the same prefix");
        }
    }

    /**
     * Copies what the target lacks, and blocks until everything is verified. After a failure, call it again to
     * continue.
     *
     * <p>The target must be empty, except for what an earlier run has copied. That is checked for all entities of the
     * source before the first write.
     *
     * @param tagCounts all tags to keep, because Pekko has no query that lists them, each with its number of events.
     *     Count them in the source's database, so that the verification does not depend on its read journal
     * @param moreIds persistence IDs that the source's read journal may not list, such as those with only snapshots
     * @param onProgress called after each entity, on the calling thread
     * @throws IllegalStateException if an entity cannot be copied, or if the target differs from the source; the
     *     message names the entity or the tag
     * @throws CompletionException if the query for the IDs or for a tag fails
     */
    public Report run(Map<String, Long> tagCounts, Set<String> moreIds, Consumer<Progress> onProgress) {
        var tagged = readTags(tagCounts.keySet());
        tagged.forEach((tag, events) -> {
            if (!Long.valueOf(events.size()).equals(tagCounts.get(tag))) {
                throw new IllegalStateException("the tag " + tag + " should have " + tagCounts.get(tag)
                        + " events, but the source's read journal returns " + events.size());
            }
        });
        return migrate(tagged, moreIds, onProgress);
    }

    /** Like {@link #run(Map, Set, Consumer)}, but trusts the source's read journal to return all events of a tag. */
    public Report run(Set<String> tags, Set<String> moreIds, Consumer<Progress> onProgress) {
        return migrate(readTags(tags), moreIds, onProgress);
    }

    private Map<String, Set<EventId>> readTags(Set<String> tags) {
        var tagged = new HashMap<String, Set<EventId>>();
        for (var tag : tags) {
            var events = new HashSet<EventId>();
            join(source.storedEventsByTag(tag).map(EventId::of).runForeach(events::add, system));
            tagged.put(tag, events);
        }
        return tagged;
    }

    private Report migrate(Map<String, Set<EventId>> tagged, Set<String> moreIds, Consumer<Progress> onProgress) {
        // What remains here after the copy is not among the events of its entity, because an adapter drops it.
        Set<EventId> notCopied = ConcurrentHashMap.newKeySet();
        tagged.values().forEach(notCopied::addAll);
        var ids = new TreeSet<>(moreIds);
        notCopied.forEach(event -> ids.add(event.id));
        join(source.ids().runForeach(ids::add, system));

        MigrationLoop.checkAll(ids, id -> entity(id).checkTarget());
        var progress = new AtomicReference<>(new Progress(0, ids.size(), 0, 0));
        MigrationLoop.forAll(
                ids,
                id -> copy(entity(id), tagged, notCopied),
                copied -> onProgress.accept(progress.updateAndGet(copied::addTo)));
        var offsets = new HashMap<String, Offset>();
        tagged.forEach((tag, events) -> {
            events.removeAll(notCopied);
            verifyTag(tag, events, ids).ifPresent(last -> offsets.put(tag, last));
        });
        return new Report(Objects.requireNonNull(progress.get()), Map.copyOf(offsets));
    }

    private EntityMigration entity(String id) {
        return new EntityMigration(system, source, target, id);
    }

    private static Copied copy(EntityMigration entity, Map<String, Set<EventId>> tagged, Set<EventId> notCopied) {
        long events = entity.copyEvents(
                sequence -> tagged.entrySet().stream()
                        .filter(tag -> tag.getValue().contains(new EventId(entity.id(), sequence)))
                        .map(Map.Entry::getKey)
                        .collect(Collectors.toSet()),
                sequence -> notCopied.remove(new EventId(entity.id(), sequence)));
        return new Copied(events, entity.copySnapshots());
    }

    /** Returns the last offset of the tag in the target. */
    private Optional<Offset> verifyTag(String tag, Set<EventId> expected, Set<String> ids) {
        var found = new HashSet<EventId>();
        var last = join(target.eventsByTag(tag)
                .map(event -> {
                    if (ids.contains(event.persistenceId())) found.add(EventId.of(event));
                    return event.offset();
                })
                .runWith(Sink.<Offset>lastOption(), system));
        if (!found.equals(expected)) {
            throw new IllegalStateException("source and target differ in the tag " + tag + ", with " + expected.size()
                    + " and " + found.size() + " events");
        }
        return last;
    }
}
