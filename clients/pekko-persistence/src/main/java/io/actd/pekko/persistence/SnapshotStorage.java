package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;

import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Op;
import io.actd.client.Result;
import io.actd.client.Transaction;
import io.actd.pekko.ActdStore;
import io.actd.pekko.persistence.JournalKeys.Numbered;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.ConcurrentModificationException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Stores serialized snapshots of any size. A small one is the value of its key. A large one is first written in chunks,
 * and becomes visible when its key gets a {@link Reference} to them. The chunks of a save are always deleted together,
 * so all of them exist if the first does.
 *
 * <p>Once the entity of an actor is deleted, its saves fail, and its deletions have no effect.
 */
record SnapshotStorage(ActdStore shared, JournalKeys keys) {
    /** Leaves room for the keys within the default of {@code --max-request-bytes}. */
    private static final int CHUNK_BYTES = 1_500_000;

    /** The {@link Payload#writer} of a snapshot that is {@link StoredSnapshot#guarded}. Others have 0. */
    private static final long GUARDED = 1;

    /** @param save distinguishes the chunks from those of another save at the same sequence number */
    private record Reference(long timeMillis, long save, int length) {
        /** Continues the format versions of {@link Payload}. */
        private static final byte FORMAT_VERSION = 4;

        private static final int BYTES = 1 + 2 * Long.BYTES + Integer.BYTES;

        static Optional<Reference> in(Bytes value) {
            if (value.length() != BYTES) return Optional.empty();
            var in = ByteBuffer.wrap(value.toByteArray());
            return in.get() == FORMAT_VERSION
                    ? Optional.of(new Reference(in.getLong(), in.getLong(), in.getInt()))
                    : Optional.empty();
        }

        Bytes bytes() {
            var bytes = new byte[BYTES];
            ByteBuffer.wrap(bytes)
                    .put(FORMAT_VERSION)
                    .putLong(timeMillis)
                    .putLong(save)
                    .putInt(length);
            return Bytes.of(bytes);
        }
    }

    private AsyncStore store() {
        return shared.store().async();
    }

    private Numbered chunks(String id, long sequence, Reference reference) {
        return new Numbered(keys.snapshotChunks(id, sequence) + JournalKeys.hex(reference.save) + "/");
    }

    static long timeMillis(KeyValue snapshot) {
        return Reference.in(snapshot.value()).map(Reference::timeMillis).orElseGet(() -> Payload.of(snapshot.value())
                .time());
    }

    private Transaction<CompletionStage<Result.TxnResult>> whileAlive(Incarnation actor) {
        return store().when(actor.conditions(shared).toArray(Condition[]::new));
    }

    private CompletionStage<Boolean> hasEndedOutside(Incarnation actor) {
        return actor.livesOutside(shared) ? actor.hasEnded() : completedStage(false);
    }

    private static ConcurrentModificationException entityDeleted(String id) {
        return new ConcurrentModificationException("cannot save a snapshot of " + id + ": the entity was deleted");
    }

    /** Replaces the snapshot at a sequence number atomically. */
    CompletionStage<@Nullable Void> save(Incarnation actor, String id, long sequence, Payload payload) {
        var marked = payload.asState(0, GUARDED);
        return actor.inOrder(() -> store().get(Op.get(keys.highest(id))).thenCompose(highest -> {
            shared.checkNotRestored();
            return hasEndedOutside(actor).thenCompose(ended -> {
                if (ended) throw entityDeleted(id);
                return save(actor, id, sequence, marked, highest);
            });
        }));
    }

    private CompletionStage<@Nullable Void> save(
            Incarnation actor, String id, long sequence, Payload payload, Result.GetResult highest) {
        var key = Keys.key(keys.snapshots(id).at(sequence));
        var txn = whileAlive(actor);
        // A snapshot must not bring back events that a restore has removed. The read reveals an earlier restore,
        // and the condition a later one.
        long written = highest.first().map(KeyValue::modRevision).orElse(0L);
        if (written > 0) txn = txn.and(keys.highest(id).isOlderThan(written).not());
        // The entity lived after that read, so only a later snapshot can be its successor's.
        if (actor.livesOutside(shared)) txn = txn.and(key.isOlderThan(highest.revision() + 1));
        return write(actor, id, sequence, payload, txn).thenCompose(revision -> {
            if (revision == 0) return failUnlessReplaced(actor, id, key, highest.revision());
            actor.saved(new StoredSnapshot(shared, sequence, revision, payload.time(), true));
            return undoIfEndedOutside(actor, id, sequence, revision);
        });
    }

    /** The cleanup may have passed this store between the last check of the journal and the write. */
    private CompletionStage<@Nullable Void> undoIfEndedOutside(
            Incarnation actor, String id, long sequence, long revision) {
        return hasEndedOutside(actor).thenCompose(ended -> {
            if (!ended) return completedStage(null);
            var key = Keys.key(keys.snapshots(id).at(sequence));
            return store().when(key.hasModRevision(revision))
                    .then(Op.delete(key), Op.delete(keys.snapshotChunks(id, sequence, sequence)))
                    .commit()
                    .thenCompose(undone -> failedStage(entityDeleted(id)));
        });
    }

    /** Returns the revision at which the snapshot has become visible; 0 if a condition has failed. */
    private CompletionStage<Long> write(
            Incarnation actor,
            String id,
            long sequence,
            Payload payload,
            Transaction<CompletionStage<Result.TxnResult>> txn) {
        var key = keys.snapshots(id).at(sequence);
        var value = payload.bytes();
        var allChunks = keys.snapshotChunks(id, sequence, sequence);
        if (value.length() <= CHUNK_BYTES) return commit(id, txn.then(Op.delete(allChunks)), Op.put(key, value));

        var reference = new Reference(payload.time(), UUID.randomUUID().getLeastSignificantBits(), value.length());
        var chunks = chunks(id, sequence, reference);
        var publish = txn.and(Keys.key(chunks.at(0)).exists())
                .then(
                        Op.delete(Keys.range(allChunks.from(), chunks.all().from())),
                        Op.delete(Keys.range(chunks.all().end(), allChunks.end())));
        return writeChunks(actor, id, chunks, value.toByteArray(), 0)
                .thenCompose(
                        written -> written ? commit(id, publish, Op.put(key, reference.bytes())) : completedStage(0L));
    }

    /** A concurrent save at the same sequence number deletes the chunks of this one, which then counts as replaced. */
    private CompletionStage<@Nullable Void> failUnlessReplaced(Incarnation actor, String id, Keys key, long revision) {
        return store().get(Op.get(key).keysOnly()).thenCombine(actor.hasEnded(), (found, ended) -> {
            shared.checkNotRestored();
            if (ended) throw entityDeleted(id);
            if (found.first().map(KeyValue::modRevision).orElse(0L) > revision) return null;
            throw new ConcurrentModificationException(
                    "a snapshot of " + id + " or its events were removed while it was being saved");
        });
    }

    private CompletionStage<Boolean> writeChunks(
            Incarnation actor, String id, Numbered chunks, byte[] value, int from) {
        if (from == value.length) return completedStage(true);
        int to = from + Math.min(CHUNK_BYTES, value.length - from);
        var txn = from == 0
                ? whileAlive(actor)
                : store().when(Keys.key(chunks.at(0)).exists()).idempotent();
        return commit(id, txn, Op.put(chunks.at(from), Bytes.of(Arrays.copyOfRange(value, from, to))))
                .thenCompose(
                        revision -> revision == 0 ? completedStage(false) : writeChunks(actor, id, chunks, value, to));
    }

    private static CompletionStage<Long> commit(
            String id, Transaction<CompletionStage<Result.TxnResult>> txn, Op.Put put) {
        return txn.then(put).commit().handle((done, failure) -> {
            if (failure != null) {
                throw SizeLimits.explain(
                        failure, "a snapshot of " + id, put.value().length());
            }
            return done.succeeded() ? done.revision() : 0;
        });
    }

    /** Returns the content of a snapshot; empty if it was deleted or replaced meanwhile. */
    CompletionStage<Optional<Payload>> load(Incarnation actor, String id, KeyValue snapshot) {
        return read(id, snapshot, Integer.MAX_VALUE).thenApply(payload -> {
            payload.ifPresent(found -> actor.loaded(describe(snapshot, found)));
            return payload;
        });
    }

    /** Describes the newest snapshot up to a sequence number, inclusive. Reads at most one chunk. */
    CompletionStage<Optional<StoredSnapshot>> newest(String id, long to) {
        return newestKey(id, 0, to).thenCompose(stored -> {
            if (stored.isEmpty()) return completedStage(Optional.empty());
            return read(id, stored.get(), CHUNK_BYTES)
                    .thenCompose(start -> start.isEmpty()
                            ? newest(id, to)
                            : completedStage(Optional.of(describe(stored.get(), start.get()))));
        });
    }

    /** Reads the key of the newest snapshot between two sequence numbers, inclusive. */
    CompletionStage<Optional<KeyValue>> newestKey(String id, long from, long to) {
        if (to < from) return completedStage(Optional.empty());
        var last = Op.get(keys.snapshots(id).between(from, to))
                .keysOnly()
                .order(Op.Order.KEY_DESCENDING)
                .limit(1);
        return store().get(last).thenCompose(listed -> {
            if (listed.keyValues().isEmpty()) return completedStage(Optional.empty());
            return store().get(Op.get(Keys.key(listed.keyValues().get(0).key())))
                    .thenCompose(found -> found.count() == 0 ? newestKey(id, from, to) : completedStage(found.first()));
        });
    }

    private StoredSnapshot describe(KeyValue snapshot, Payload payload) {
        return new StoredSnapshot(
                shared,
                Numbered.sequence(snapshot),
                snapshot.modRevision(),
                payload.time(),
                payload.writer() == GUARDED);
    }

    /** @param maxBytes a multiple of the size of a chunk, after which the object is cut off */
    private CompletionStage<Optional<Payload>> read(String id, KeyValue snapshot, int maxBytes) {
        var reference = Reference.in(snapshot.value()).orElse(null);
        if (reference == null) return completedStage(Optional.of(Payload.of(snapshot.value())));
        var value = new byte[Math.min(reference.length, maxBytes)];
        return readChunks(snapshot, chunks(id, Numbered.sequence(snapshot), reference), value, 0);
    }

    private CompletionStage<Optional<Payload>> readChunks(KeyValue snapshot, Numbered chunks, byte[] value, int from) {
        if (from == value.length) return completedStage(Optional.of(Payload.of(Bytes.of(value))));
        var key = chunks.at(from);
        var read = store().when(Keys.key(snapshot.key()).hasValue(snapshot.value()))
                .then(Op.get(Keys.key(key)));
        return read.commit().thenCompose(found -> {
            if (!found.succeeded()) return completedStage(Optional.empty());
            var chunk = found.getResult(0).first().map(KeyValue::value).orElse(Bytes.EMPTY);
            if (chunk.length() != Math.min(CHUNK_BYTES, value.length - from)) {
                throw new IllegalStateException("a chunk of a snapshot is missing or damaged: " + key);
            }
            System.arraycopy(chunk.toByteArray(), 0, value, from, chunk.length());
            return readChunks(snapshot, chunks, value, from + chunk.length());
        });
    }

    /** Deletes the snapshots between two sequence numbers, inclusive, and the chunks of interrupted saves. */
    CompletionStage<@Nullable Void> delete(Incarnation actor, String id, long first, long last) {
        // The read reveals a restore, which may have removed the newer snapshots.
        return actor.inOrder(() -> store().get(Op.get(keys.highest(id)))
                .thenRun(shared::checkNotRestored)
                .thenCompose(checked -> hasEndedOutside(actor))
                .thenCompose(ended -> ended ? completedStage(null) : deleteWhileAlive(actor, id, first, last)));
    }

    private CompletionStage<@Nullable Void> deleteWhileAlive(Incarnation actor, String id, long first, long last) {
        return whileAlive(actor)
                .then(
                        Op.delete(keys.snapshots(id).between(first, last)),
                        Op.delete(keys.snapshotChunks(id, first, last)))
                .commit()
                .thenApply(done -> {
                    if (done.succeeded()) actor.deletedSnapshots(first, last);
                    return null;
                });
    }

    /** Deletes the chunks at a sequence number, unless there is a snapshot. */
    CompletionStage<@Nullable Void> deleteUnusedChunks(String id, long sequence) {
        return store().when(Keys.key(keys.snapshots(id).at(sequence)).isAbsent())
                .then(Op.delete(keys.snapshotChunks(id, sequence, sequence)))
                .commit()
                .thenApply(done -> null);
    }
}
