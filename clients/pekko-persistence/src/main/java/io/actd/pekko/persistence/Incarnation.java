package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.actd.client.Condition;
import io.actd.pekko.ActdStore;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorContext;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;
import org.jspecify.annotations.Nullable;

/**
 * A persistent actor from one recovery to the next, and the life of its entity that it belongs to. A life begins with
 * the first event, and ends when {@link EventSourcedCleanup} deletes the entity. The journal and the snapshot store
 * make each change conditional on that life, because the next one may have the same ID and the same sequence numbers.
 *
 * <p>Pekko passes a plugin no identity of the actor, except as the sender of its request. A sender that has not
 * recovered from a journal of actd has no life, so nothing restricts it. Thread-safe.
 */
final class Incarnation {
    private static final AbstractExtensionId<Registry> REGISTRY = new AbstractExtensionId<>() {
        @Override
        public Registry createExtension(ExtendedActorSystem system) {
            return new Registry(Collections.synchronizedMap(new WeakHashMap<>()));
        }
    };

    /** A request in a plugin's mailbox refers to its sender, so the entry outlives an actor that has stopped. */
    private record Registry(Map<ActorRef, Incarnation> actors) implements Extension {}

    private final String id;
    private final @Nullable ActdStore journal;
    private final PerIdSequencer snapshotChanges = new PerIdSequencer();

    /** Holds in the journal's store while the life lasts; null if the entity has no event yet. */
    private volatile @Nullable Condition life;

    /** What the snapshot store has loaded for the next recovery. */
    private volatile @Nullable StoredSnapshot loaded;

    /** The last snapshot that the actor has loaded or saved. An entity without events lives as long as that exists. */
    private volatile @Nullable StoredSnapshot snapshot;

    private Incarnation(String id, @Nullable ActdStore journal) {
        this.id = id;
        this.journal = journal;
    }

    /** Stands for a caller that is not an entity. */
    static Incarnation none() {
        return new Incarnation("", null);
    }

    /** The sender of the request that a plugin is handling. Call it on the plugin's thread. */
    static Incarnation ofSender(ActorContext plugin, String id) {
        var known = REGISTRY.get(plugin.system()).actors.get(plugin.sender());
        return known != null && known.id.equals(id) ? known : register(plugin, new Incarnation(id, null));
    }

    /**
     * Replaces the sender's incarnation, because it recovers. Call it on the journal's thread.
     *
     * @param from the sequence number of the snapshot from which it recovers
     */
    static Incarnation recovering(ActorContext plugin, ActdStore journal, String id, long from) {
        var next = new Incarnation(id, journal);
        var loaded = ofSender(plugin, id).loaded;
        if (loaded != null && loaded.sequence() == from) next.snapshot = loaded;
        return register(plugin, next);
    }

    private static Incarnation register(ActorContext plugin, Incarnation incarnation) {
        var system = plugin.system();
        if (!plugin.sender().equals(system.deadLetters())) {
            REGISTRY.get(system).actors.put(plugin.sender(), incarnation);
        }
        return incarnation;
    }

    /** Whether its life cannot be a condition of a transaction in this store. */
    boolean livesOutside(ActdStore store) {
        return life != null && !store.equals(journal);
    }

    void livesWhile(Condition condition) {
        if (journal != null) life = condition;
    }

    Optional<StoredSnapshot> snapshot() {
        return Optional.ofNullable(snapshot);
    }

    void loaded(@Nullable StoredSnapshot found) {
        loaded = found;
    }

    void saved(StoredSnapshot saved) {
        if (journal != null) snapshot = saved;
    }

    void deletedSnapshots(long first, long last) {
        if (snapshot()
                .filter(own -> own.sequence() >= first && own.sequence() <= last)
                .isPresent()) snapshot = null;
    }

    /** Runs the actor's saves and deletions of snapshots in the order of the calls. */
    <T> CompletionStage<T> inOrder(Supplier<CompletionStage<T>> change) {
        return snapshotChanges.then(id, change);
    }

    /** The conditions of a change in this store. */
    List<Condition> conditions(ActdStore store) {
        var ofEvents = life;
        if (ofEvents != null) return store.equals(journal) ? List.of(ofEvents) : List.of();
        return snapshot()
                .filter(own -> own.store().equals(store))
                .map(own -> own.remains(id))
                .orElse(List.of());
    }

    /** Asks the journal's store whether the life has ended. Fails if that store was restored. */
    CompletionStage<Boolean> hasEnded() {
        var ofEvents = life;
        var shared = journal;
        if (ofEvents == null || shared == null) return completedStage(false);
        return shared.store().async().when(ofEvents).commit().thenApply(checked -> {
            shared.checkNotRestored();
            return !checked.succeeded();
        });
    }
}
