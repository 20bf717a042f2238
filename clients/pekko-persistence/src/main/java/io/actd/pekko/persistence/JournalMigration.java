package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.EntityMigration.join;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Copies events and snapshots from one set of Pekko's persistence plugins to another, and verifies the copy. It keeps
 * sequence numbers and tags, and also timestamps if the target is actd. It never changes the source. No application may
 * use either side meanwhile.
 *
 * <pre>{@code
 * new JournalMigration(system, Plugins.JDBC, Plugins.ACTD).run(Map.of("sale", 2000L), Set.of(), System.out::println);
 * }</pre>
 */
public final class JournalMigration {
    private static final int PARALLELISM = 8;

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

    private record Copied(long events, long snapshots) {}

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

        forAll(ids, JournalMigration::checkTarget, checked -> {});
        var progress = forAll(ids, entity -> copy(entity, tagged, notCopied), onProgress);
        var offsets = new HashMap<String, Offset>();
        tagged.forEach((tag, events) -> {
            events.removeAll(notCopied);
            verifyTag(tag, events, ids).ifPresent(last -> offsets.put(tag, last));
        });
        return new Report(progress, Map.copyOf(offsets));
    }

    private static Copied checkTarget(EntityMigration entity) {
        try {
            entity.checkTarget();
            return new Copied(0, 0);
        } catch (IllegalStateException | CompletionException e) {
            if (!(unwrap(e) instanceof EntityMigration.MismatchException mismatch)) throw e;
            throw new IllegalStateException(
                    mismatch.getMessage() + "; the target must be empty, and this run has copied nothing", e);
        }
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

    private Progress forAll(Set<String> ids, Function<EntityMigration, Copied> step, Consumer<Progress> onProgress) {
        var progress = new Progress(0, ids.size(), 0, 0);
        var threads = Executors.newFixedThreadPool(PARALLELISM);
        var running = new ArrayDeque<CompletableFuture<Copied>>();
        try {
            for (var rest = ids.iterator(); rest.hasNext() || !running.isEmpty(); ) {
                while (rest.hasNext() && running.size() < PARALLELISM) {
                    var id = rest.next();
                    running.add(CompletableFuture.supplyAsync(() -> forEntity(id, step), threads));
                }
                var copied = running.remove().join();
                progress = new Progress(
                        progress.verifiedEntities + 1,
                        ids.size(),
                        progress.copiedEvents + copied.events,
                        progress.copiedSnapshots + copied.snapshots);
                onProgress.accept(progress);
            }
            return progress;
        } catch (CompletionException e) {
            throw e.getCause() instanceof IllegalStateException cause ? cause : e;
        } finally {
            threads.shutdown();
            // The next run must not overlap with this one.
            for (var copy : running) copy.handle((copied, failure) -> true).join();
        }
    }

    private static Throwable unwrap(Exception e) {
        return e instanceof CompletionException ? Objects.requireNonNullElse(e.getCause(), e) : e;
    }

    private Copied forEntity(String id, Function<EntityMigration, Copied> step) {
        try {
            return step.apply(new EntityMigration(system, source, target, id));
        } catch (Exception e) { // Scala also throws checked ones
            var cause = unwrap(e);
            throw new IllegalStateException(
                    "cannot migrate " + id + ": " + Objects.requireNonNullElse(cause.getMessage(), cause.toString()),
                    cause);
        }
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
