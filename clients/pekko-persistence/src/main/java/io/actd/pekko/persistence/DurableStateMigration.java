package io.actd.pekko.persistence;

import static io.actd.pekko.persistence.EntityMigration.check;
import static io.actd.pekko.persistence.EntityMigration.join;

import io.actd.pekko.persistence.StateEndpoint.State;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.stream.javadsl.Sink;

/**
 * Copies durable states from one of Pekko's plugins to another, and verifies the copy, as {@link JournalMigration} does
 * for events. It keeps revisions and tags. It never changes the source, and never replaces a state in the target with
 * another. No application may use either side meanwhile.
 *
 * <pre>{@code
 * new DurableStateMigration(system, JDBC, ACTD).run(Map.of("Cart|42", "sale"), System.out::println);
 * }</pre>
 */
public final class DurableStateMigration {
    /** The ID of this module's plugin. */
    public static final String ACTD = "actd.state";

    /** The ID of the plugin of pekko-persistence-jdbc. */
    public static final String JDBC = "jdbc-durable-state-store";

    /**
     * How far a run has come.
     *
     * @param verifiedEntities includes the entities that an earlier run has copied
     * @param copiedStates counts only what this run has written
     */
    public record Progress(long verifiedEntities, long totalEntities, long copiedStates) {}

    /**
     * The result of a complete run.
     *
     * @param lastOffsets the target's offset of the last change of each tag; empty if it has no query by tag. A
     *     projection that had processed all changes of the source continues after it.
     */
    public record Report(Progress progress, Map<String, Offset> lastOffsets) {}

    /** @param tag empty if the state has none, or if the target has no state */
    private record Verified(String id, String tag, boolean written) {}

    private final ActorSystem system;
    private final StateEndpoint source;
    private final StateEndpoint target;

    /**
     * Starts the plugins of both sides, whose IDs are their paths in the configuration.
     *
     * @param system a classic actor system with the application's serializers
     * @throws IllegalArgumentException if both sides are the same plugin, or have the same store and prefix in actd
     * @throws com.typesafe.config.ConfigException if a plugin is not configured
     */
    public DurableStateMigration(ActorSystem system, String sourcePluginId, String targetPluginId) {
        this.system = system;
        this.source = new StateEndpoint(system, sourcePluginId);
        this.target = new StateEndpoint(system, targetPluginId);
        if (source.sharesStatesWith(target)) {
            throw new IllegalArgumentException(sourcePluginId + " and " + targetPluginId + " have the same states");
        }
    }

    /**
     * Copies what the target lacks, and blocks until everything is verified. After a failure, call it again to
     * continue.
     *
     * <p>The target must be empty, except for what an earlier run has copied. That is checked for all entities of the
     * source before the first write. Another target than actd gets one write for each revision of a state, and no
     * deleted states.
     *
     * @param tagsById every persistence ID of the source with its tag, or with an empty string for none. Read them from
     *     the source's database, because Pekko has no query for them. If the source is actd, pass an empty map.
     * @param onProgress called after each entity, on the calling thread
     * @throws IllegalArgumentException if the map lacks an ID that the source lists, or is empty and the source cannot
     *     list its IDs
     * @throws IllegalStateException if a state cannot be copied, or if the target differs from the source; the message
     *     names the entity or the tag
     * @throws java.util.concurrent.CompletionException if the query for the IDs or for a tag fails
     */
    public Report run(Map<String, String> tagsById, Consumer<Progress> onProgress) {
        var ids = ids(tagsById.keySet());
        MigrationLoop.checkAll(ids, id -> checkTarget(source.read(id), target.read(id)));

        var tagged = new HashMap<String, Set<String>>();
        var verified = new AtomicLong();
        var written = new AtomicLong();
        MigrationLoop.forAll(ids, id -> copy(id, tagsById), state -> {
            if (!state.tag.isEmpty()) {
                tagged.computeIfAbsent(state.tag, tag -> new HashSet<>()).add(state.id);
            }
            if (state.written) written.incrementAndGet();
            onProgress.accept(new Progress(verified.incrementAndGet(), ids.size(), written.get()));
        });
        var offsets = new HashMap<String, Offset>();
        tagged.forEach((tag, expected) -> verifyTag(tag, expected, ids).ifPresent(last -> offsets.put(tag, last)));
        return new Report(new Progress(verified.get(), ids.size(), written.get()), Map.copyOf(offsets));
    }

    private Set<String> ids(Set<String> named) {
        var listed = source.ids();
        if (listed.isEmpty() && named.isEmpty()) {
            throw new IllegalArgumentException("the source cannot list its persistence IDs, so name them in tagsById");
        }
        var ids = new TreeSet<>(named);
        for (var id : listed.orElseGet(List::of)) {
            if (ids.add(id) && !source.isActd()) {
                throw new IllegalArgumentException("the tag of " + id + " is unknown, so name it in tagsById");
            }
        }
        return ids;
    }

    /** Throws if the target has anything that an interrupted copy would not have left there. */
    private void checkTarget(State original, State copy) {
        if (copy.revision() == 0) return;
        boolean possible =
                target.isActd() ? copy.revision() == original.revision() : copy.revision() <= original.revision();
        check(possible, "the target has revision " + copy.revision() + ", but the source " + original.revision());
        check(sameValue(original, copy), "source and target differ in the state");
    }

    private Verified copy(String id, Map<String, String> tagsById) {
        var original = source.read(id);
        var copy = target.read(id);
        checkTarget(original, copy);
        check(original.revision() > 0, "the source has no such state");
        if (original.value().isEmpty() && !target.isActd()) return new Verified(id, "", false);

        var tag = original.tag().or(() -> Optional.ofNullable(tagsById.get(id))).orElse("");
        boolean writes = copy.revision() < original.revision();
        if (writes) {
            target.write(id, copy.revision(), original, tag);
            copy = target.read(id);
        }
        check(
                copy.revision() == original.revision() && sameValue(original, copy),
                "source and target differ in the state");
        check(copy.tag().orElse(tag).equals(tag), "source and target differ in the tag");
        check(source.read(id).revision() == original.revision(), "the source is still being written");
        return new Verified(id, tag, writes);
    }

    private boolean sameValue(State original, State copy) {
        if (original.value().isEmpty() || copy.value().isEmpty()) {
            return original.value().isEmpty() && copy.value().isEmpty();
        }
        var serialization = SerializationExtension.get(system);
        return EntityMigration.same(original.value().get(), copy.value().get(), value -> serialization
                .serialize(value)
                .get());
    }

    /** Returns the last offset of the tag in the target. */
    private Optional<Offset> verifyTag(String tag, Set<String> expected, Set<String> ids) {
        var changes = target.changes(tag).orElse(null);
        if (changes == null) return Optional.empty();
        var found = new HashSet<String>();
        var last = join(changes.map(change -> {
                    if (ids.contains(change.persistenceId())) found.add(change.persistenceId());
                    return change.offset();
                })
                .runWith(Sink.<Offset>lastOption(), system));
        if (!found.equals(expected)) {
            throw new IllegalStateException("source and target differ in the tag " + tag + ", with " + expected.size()
                    + " and " + found.size() + " states");
        }
        return last;
    }
}
