package io.actd.pekko.persistence;

import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.StoreException;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.JournalKeys.Numbered;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.regex.Pattern;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.serialization.Snapshot;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.jspecify.annotations.Nullable;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/** Keeps each snapshot in one key of the store: {@code pekko.persistence.snapshot-store.plugin = actd.snapshot}. */
public final class ActdSnapshotStore extends SnapshotStore {
    private static final Pattern TOO_LARGE = Pattern.compile("too large|larger than max");

    private final AsyncStore store;
    private final Serialization serialization;
    private final JournalKeys layout;

    /** Called by Pekko. */
    public ActdSnapshotStore() {
        var system = context().system();
        var shared = ActdStore.get(system);
        this.store = shared.store().async();
        this.serialization = SerializationExtension.get(system);
        this.layout = new JournalKeys(shared.prefix());
    }

    private Keys range(String id, SnapshotSelectionCriteria criteria) {
        return layout.snapshots(id).between(Math.max(0, criteria.minSequenceNr()), criteria.maxSequenceNr());
    }

    private Bytes key(SnapshotMetadata metadata) {
        return layout.snapshots(metadata.persistenceId()).at(metadata.sequenceNr());
    }

    @Override
    public Future<Optional<SelectedSnapshot>> doLoadAsync(String id, SnapshotSelectionCriteria criteria) {
        if (criteria.maxSequenceNr() < criteria.minSequenceNr())
            return FutureConverters.asScala(CompletableFuture.completedStage(Optional.empty()));
        var keys = range(id, criteria);
        return FutureConverters.asScala(
                store.get(Op.get(keys).keysOnly()).thenCompose(found -> newest(id, found.keyValues(), criteria)));
    }

    private CompletionStage<Optional<SelectedSnapshot>> newest(
            String id, List<KeyValue> oldestFirst, SnapshotSelectionCriteria criteria) {
        if (oldestFirst.isEmpty()) return CompletableFuture.completedStage(Optional.empty());
        var candidate = oldestFirst.get(oldestFirst.size() - 1);
        var others = oldestFirst.subList(0, oldestFirst.size() - 1);
        return store.get(Op.get(Keys.key(candidate.key()))).thenCompose(found -> {
            var payload = found.first().map(keyValue -> Payload.of(keyValue.value()));
            var metadata = new SnapshotMetadata(
                    id, Numbered.sequence(candidate), payload.map(Payload::time).orElse(0L));
            if (payload.isEmpty() || !criteria.matches(metadata)) return newest(id, others, criteria);
            var snapshot = (Snapshot) payload.get().object(serialization);
            var extra = payload.get().metadata();
            if (extra != null) metadata = metadata.withMetadata(extra.object(serialization));
            return CompletableFuture.completedStage(Optional.of(SelectedSnapshot.create(metadata, snapshot.data())));
        });
    }

    @Override
    public Future<@Nullable Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
        var payload = Payload.of(serialization, "", metadata.timestamp(), new Snapshot(snapshot));
        if (metadata.metadata().isDefined())
            payload = payload.withMetadata(
                    Payload.of(serialization, "", 0, metadata.metadata().get()));
        var value = payload.bytes();
        var key = key(metadata);
        return FutureConverters.asScala(
                store.when().then(Op.put(key, value)).commit().handle((done, failure) -> {
                    if (failure == null) return null;
                    if (failure instanceof StoreException
                            && TOO_LARGE
                                    .matcher(String.valueOf(failure.getMessage()))
                                    .find())
                        throw new IllegalArgumentException("a snapshot of " + value.length()
                                + " bytes exceeds the server's --max-request-bytes (1.5 MiB by default)");
                    throw new CompletionException(failure);
                }));
    }

    @Override
    public Future<@Nullable Void> doDeleteAsync(SnapshotMetadata metadata) {
        var key = Keys.key(key(metadata));
        return FutureConverters.asScala(delete(key));
    }

    @Override
    public Future<@Nullable Void> doDeleteAsync(String id, SnapshotSelectionCriteria criteria) {
        if (criteria.maxSequenceNr() < criteria.minSequenceNr())
            return FutureConverters.asScala(CompletableFuture.completedStage(null));
        var keys = range(id, criteria);
        if (criteria.maxTimestamp() == Long.MAX_VALUE && criteria.minTimestamp() <= 0)
            return FutureConverters.asScala(delete(keys));
        return FutureConverters.asScala(store.getAll(keys).thenCompose(found -> {
            CompletionStage<@Nullable Void> all = CompletableFuture.completedStage(null);
            for (var keyValue : found.keyValues()) {
                var metadata = new SnapshotMetadata(
                        id,
                        Numbered.sequence(keyValue),
                        Payload.of(keyValue.value()).time());
                if (!criteria.matches(metadata)) continue;
                var one = Keys.key(keyValue.key());
                all = all.thenCompose(before -> delete(one));
            }
            return all;
        }));
    }

    private CompletionStage<@Nullable Void> delete(Keys keys) {
        return store.when().then(Op.delete(keys)).commit().thenApply(done -> null);
    }
}
