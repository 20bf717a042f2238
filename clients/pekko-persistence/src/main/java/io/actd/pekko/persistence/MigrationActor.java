package io.actd.pekko.persistence;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.NoSerializationVerificationNeeded;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.DeleteMessagesFailure;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.Recovery;
import org.apache.pekko.persistence.RecoveryCompleted;
import org.apache.pekko.persistence.SaveSnapshotFailure;
import org.apache.pekko.persistence.SaveSnapshotSuccess;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotOffer;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.snapshot.japi.SnapshotStore;
import org.jspecify.annotations.Nullable;
import scala.Option;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;

/**
 * Stands in for an entity, because only a persistent actor can reach a plugin through Pekko's public API. It recovers
 * without replaying events, and does one task. Any failure completes its result exceptionally.
 */
abstract class MigrationActor extends AbstractPersistentActor {
    /** The ID of {@link StartingPoint}. */
    static final String STARTING_POINT = "actd.migration-starting-point";

    sealed interface Task extends NoSerializationVerificationNeeded {}

    record Recover() implements Task {}

    /** The only task whose recovery replays an event. */
    record ReplayFirst() implements Task {}

    record Persist(long after, List<Object> events) implements Task {}

    record DeleteEvents(long to) implements Task {}

    record Save(long sequence, Object snapshot) implements Task {}

    record Recovered(long highest, @Nullable SelectedSnapshot snapshot, boolean replayed) {}

    /** The entity and its plugins. */
    record Identity(String id, String journal, String snapshotStore, SnapshotSelectionCriteria snapshot) {}

    /**
     * A snapshot store that has an empty snapshot at every sequence number. An actor that recovers from it continues
     * after the number that it has asked for, and so skips those of deleted events.
     */
    static final class StartingPoint extends SnapshotStore {
        @Override
        public Future<Optional<SelectedSnapshot>> doLoadAsync(String id, SnapshotSelectionCriteria criteria) {
            return Future.successful(
                    Optional.of(SelectedSnapshot.create(new SnapshotMetadata(id, criteria.maxSequenceNr(), 0), "")));
        }

        @Override
        public Future<Void> doSaveAsync(SnapshotMetadata metadata, Object snapshot) {
            return readOnly();
        }

        @Override
        public Future<Void> doDeleteAsync(SnapshotMetadata metadata) {
            return readOnly();
        }

        @Override
        public Future<Void> doDeleteAsync(String id, SnapshotSelectionCriteria criteria) {
            return readOnly();
        }

        private static Future<Void> readOnly() {
            return FutureConverters.asScala(
                    CompletableFuture.failedStage(new UnsupportedOperationException(STARTING_POINT + " is read-only")));
        }
    }

    private final Task task;
    private final CompletableFuture<Recovered> result;
    private @Nullable SelectedSnapshot snapshot;
    private boolean replayed;

    static Props props(Identity identity, Task task, CompletableFuture<Recovered> result) {
        final class WithIdentity extends MigrationActor {
            WithIdentity() {
                super(task, result);
            }

            @Override
            Identity identity() {
                return identity;
            }
        }
        return Props.create(WithIdentity.class, () -> new WithIdentity());
    }

    /** This cannot be a field, because the constructor of the superclass asks for the journal's ID. */
    abstract Identity identity();

    private MigrationActor(Task task, CompletableFuture<Recovered> result) {
        this.task = task;
        this.result = result;
    }

    @Override
    public String persistenceId() {
        return identity().id;
    }

    @Override
    public String journalPluginId() {
        return identity().journal;
    }

    @Override
    public String snapshotPluginId() {
        return identity().snapshotStore;
    }

    @Override
    public long snapshotSequenceNr() {
        return task instanceof Save save ? save.sequence : lastSequenceNr();
    }

    @Override
    public Recovery recovery() {
        return Recovery.create(identity().snapshot, Long.MAX_VALUE, task instanceof ReplayFirst ? 1 : 0);
    }

    @Override
    public Receive createReceiveRecover() {
        return receiveBuilder()
                .match(
                        SnapshotOffer.class,
                        offer -> snapshot = SelectedSnapshot.create(offer.metadata(), offer.snapshot()))
                .match(RecoveryCompleted.class, completed -> getSelf().tell(task, getSelf()))
                .matchAny(event -> replayed = true)
                .build();
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(Recover.class, recover -> succeed())
                .match(ReplayFirst.class, replay -> succeed())
                .match(Persist.class, this::onPersist)
                .match(DeleteEvents.class, delete -> deleteMessages(delete.to))
                .match(Save.class, save -> saveSnapshot(save.snapshot))
                .match(DeleteMessagesSuccess.class, deleted -> succeed())
                .match(SaveSnapshotSuccess.class, saved -> succeed())
                .match(DeleteMessagesFailure.class, failed -> result.completeExceptionally(failed.cause()))
                .match(SaveSnapshotFailure.class, failed -> result.completeExceptionally(failed.cause()))
                .build();
    }

    private void onPersist(Persist persist) {
        if (lastSequenceNr() != persist.after) {
            result.completeExceptionally(new IllegalStateException("another writer has written to the target"));
            return;
        }
        for (var event : persist.events) persist(event, persisted -> {});
        defer(persist, persisted -> succeed());
    }

    private void succeed() {
        result.complete(new Recovered(lastSequenceNr(), snapshot, replayed));
    }

    @Override
    public void onRecoveryFailure(Throwable cause, Option<Object> event) {
        result.completeExceptionally(cause);
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequence) {
        result.completeExceptionally(cause);
    }

    @Override
    public void onPersistRejected(Throwable cause, Object event, long sequence) {
        result.completeExceptionally(cause);
    }
}
