package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.typesafe.config.Config;
import io.actd.client.AsyncStore;
import io.actd.client.KeyValue;
import io.actd.client.Op;
import io.actd.pekko.ActdStore;
import io.actd.pekko.VersionCheck;
import io.actd.pekko.persistence.JournalKeys.Numbered;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.japi.pf.ReceiveBuilder;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.serialization.Snapshot;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.PartialFunction;
import scala.concurrent.Future;
import scala.runtime.BoxedUnit;

/**
 * Keeps snapshots in the store, large ones in chunks: {@code pekko.persistence.snapshot-store.plugin = actd.snapshot}.
 */
public final class ActdSnapshotStore extends SnapshotStore {
    private static final int KEYS_PER_PAGE = 1000;

    /** A snapshot from {@link JournalMigration}, which keeps its time and its metadata. */
    record Migrated(SelectedSnapshot original) {}

    private final AsyncStore store;
    private final Serialization serialization;
    private final JournalKeys layout;
    private final SnapshotStorage storage;
    private final OutageBreaker breaker;

    /** The save whose failure Pekko is handling. */
    private @Nullable SnapshotMetadata failedSave;

    /** Called by Pekko. */
    public ActdSnapshotStore(Config config, String pluginId) {
        var system = context().system();
        VersionCheck.requirePluginSupported(system, "actd.snapshot");
        var shared = ActdStore.forPlugin(system, pluginId, config.atPath(pluginId));
        shared.shutDownOnRestore();
        this.store = shared.store().async();
        this.serialization = SerializationExtension.get(system);
        this.layout = new JournalKeys(shared.prefix());
        this.storage = new SnapshotStorage(shared, layout);
        this.breaker = new OutageBreaker(system, pluginId, config, "pekko.persistence.snapshot-store-plugin-fallback");
    }

    private Incarnation sender(String id) {
        return Incarnation.ofSender(context(), id);
    }

    private static SnapshotMetadata metadata(String id, KeyValue stored) {
        return new SnapshotMetadata(id, Numbered.sequence(stored), SnapshotStorage.timeMillis(stored));
    }

    @Override
    public Future<Optional<SelectedSnapshot>> doLoadAsync(String id, SnapshotSelectionCriteria criteria) {
        var actor = sender(id);
        actor.loaded(null);
        return breaker.call(() -> load(actor, id, criteria, criteria.maxSequenceNr()));
    }

    private CompletionStage<Optional<SelectedSnapshot>> load(
            Incarnation actor, String id, SnapshotSelectionCriteria criteria, long to) {
        return storage.newestKey(id, Math.max(0, criteria.minSequenceNr()), to).thenCompose(stored -> {
            if (stored.isEmpty()) return completedStage(Optional.empty());
            var metadata = metadata(id, stored.get());
            if (!criteria.matches(metadata)) return load(actor, id, criteria, metadata.sequenceNr() - 1);
            return storage.load(actor, id, stored.get())
                    .thenCompose(payload -> payload.isEmpty()
                            ? load(actor, id, criteria, to)
                            : completedStage(Optional.of(deserialize(metadata, payload.get()))));
        });
    }

    private SelectedSnapshot deserialize(SnapshotMetadata metadata, Payload payload) {
        var snapshot = (Snapshot) payload.object(serialization);
        var extra = payload.metadata();
        return SelectedSnapshot.create(
                extra == null ? metadata : metadata.withMetadata(extra.object(serialization)), snapshot.data());
    }

    @Override
    public Future<@Nullable Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
        if (snapshot instanceof Migrated migrated) {
            return doSaveAsync(migrated.original.metadata(), migrated.original.snapshot());
        }
        var id = metadata.persistenceId();
        return breaker.call(() -> storage.save(sender(id), id, metadata.sequenceNr(), serialize(metadata, snapshot)));
    }

    private Payload serialize(SnapshotMetadata metadata, Object snapshot) {
        var payload = Payload.of(serialization, "", metadata.timestamp(), new Snapshot(snapshot));
        if (metadata.metadata().isEmpty()) return payload;
        return payload.withMetadata(
                Payload.of(serialization, "", 0, metadata.metadata().get()));
    }

    /**
     * Notes a failed save. Pekko then deletes the snapshot at its sequence number, which may be that of an earlier save
     * whose events are already deleted.
     */
    @Override
    public PartialFunction<Object, BoxedUnit> receivePluginInternal() {
        return ReceiveBuilder.create()
                .match(SaveSnapshotFailure.class, failure -> failedSave = failure.metadata())
                .build()
                .onMessage();
    }

    @Override
    public Future<@Nullable Void> doDeleteAsync(SnapshotMetadata metadata) {
        // A deletion that the entity has asked for has equal metadata, but in another object.
        @SuppressWarnings("ReferenceEquality")
        boolean afterFailedSave = metadata == failedSave;
        if (afterFailedSave) {
            return breaker.call(() -> storage.deleteUnusedChunks(metadata.persistenceId(), metadata.sequenceNr()));
        }
        var id = metadata.persistenceId();
        return breaker.call(() -> storage.delete(sender(id), id, metadata.sequenceNr(), metadata.sequenceNr()));
    }

    @Override
    public Future<@Nullable Void> doDeleteAsync(String id, SnapshotSelectionCriteria criteria) {
        return breaker.call(() -> delete(sender(id), id, criteria, Math.max(0, criteria.minSequenceNr())));
    }

    private CompletionStage<@Nullable Void> delete(
            Incarnation actor, String id, SnapshotSelectionCriteria criteria, long from) {
        long to = criteria.maxSequenceNr();
        if (to < from) return completedStage(null);
        if (criteria.maxTimestamp() == Long.MAX_VALUE && criteria.minTimestamp() <= 0) {
            return storage.delete(actor, id, from, to);
        }
        var read = Op.get(layout.snapshots(id).between(from, to));
        return SizeLimits.readPage(KEYS_PER_PAGE, count -> store.when().then(read.limit(count)))
                .thenCompose(found -> {
                    var page = found.getResult(0).keyValues();
                    CompletionStage<@Nullable Void> all = completedStage(null);
                    for (var stored : page) {
                        long sequence = Numbered.sequence(stored);
                        if (criteria.matches(metadata(id, stored))) {
                            all = all.thenCompose(before -> storage.delete(actor, id, sequence, sequence));
                        }
                    }
                    if (!found.getResult(0).hasMore()) return all;
                    long next = Numbered.sequence(page.get(page.size() - 1)) + 1;
                    return all.thenCompose(before -> delete(actor, id, criteria, next));
                });
    }
}
