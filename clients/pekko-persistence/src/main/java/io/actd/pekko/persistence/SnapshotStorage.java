package io.actd.pekko.persistence;

import static java.util.concurrent.CompletableFuture.completedStage;
import static java.util.concurrent.CompletableFuture.failedStage;

import io.actd.client.AsyncStore;
import io.actd.client.Bytes;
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
 */
record SnapshotStorage(ActdStore shared, JournalKeys keys) {
    /** Leaves room for the keys within the default of {@code --max-request-bytes}. */
    private static final int CHUNK_BYTES = 1_500_000;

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

    /** Replaces the snapshot at a sequence number atomically. */
    CompletionStage<@Nullable Void> save(String id, long sequence, Payload payload) {
        var key = keys.snapshots(id).at(sequence);
        var value = payload.bytes();
        var allChunks = keys.snapshotChunks(id, sequence, sequence);
        // A snapshot must not bring back events that a restore has removed. The read reveals an earlier restore,
        // and the condition a later one.
        return store().get(Op.get(keys.highest(id))).thenCompose(highest -> {
            shared.checkNotRestored();
            long written = highest.first().map(KeyValue::modRevision).orElse(0L);
            var txn = written == 0
                    ? store().when()
                    : store().when(keys.highest(id).isOlderThan(written).not());
            if (value.length() <= CHUNK_BYTES) return commit(id, txn.then(Op.delete(allChunks)), Op.put(key, value));

            var reference = new Reference(payload.time(), UUID.randomUUID().getLeastSignificantBits(), value.length());
            var chunks = chunks(id, sequence, reference);
            var publish = txn.and(Keys.key(chunks.at(0)).exists())
                    .then(
                            Op.delete(Keys.range(allChunks.from(), chunks.all().from())),
                            Op.delete(Keys.range(chunks.all().end(), allChunks.end())));
            return writeChunks(id, chunks, value.toByteArray(), 0)
                    .thenCompose(done -> commit(id, publish, Op.put(key, reference.bytes())))
                    .exceptionallyCompose(failure -> failUnlessSavedAfter(highest.revision(), key, failure));
        });
    }

    /** A concurrent save at the same sequence number deletes the chunks of this one, which then counts as replaced. */
    private CompletionStage<@Nullable Void> failUnlessSavedAfter(long revision, Bytes key, Throwable failure) {
        return store().get(Op.get(Keys.key(key)).keysOnly()).thenCompose(found -> {
            shared.checkNotRestored();
            if (found.first().map(KeyValue::modRevision).orElse(0L) > revision) return completedStage(null);
            return failedStage(failure);
        });
    }

    private CompletionStage<@Nullable Void> writeChunks(String id, Numbered chunks, byte[] value, int from) {
        if (from == value.length) return completedStage(null);
        int to = from + Math.min(CHUNK_BYTES, value.length - from);
        var txn = from == 0
                ? store().when()
                : store().when(Keys.key(chunks.at(0)).exists()).idempotent();
        return commit(id, txn, Op.put(chunks.at(from), Bytes.of(Arrays.copyOfRange(value, from, to))))
                .thenCompose(done -> writeChunks(id, chunks, value, to));
    }

    private static CompletionStage<@Nullable Void> commit(
            String id, Transaction<CompletionStage<Result.TxnResult>> txn, Op.Put put) {
        return txn.then(put).commit().handle((done, failure) -> {
            if (failure != null) {
                throw SizeLimits.explain(
                        failure, "a snapshot of " + id, put.value().length());
            }
            if (done.succeeded()) return null;
            throw new ConcurrentModificationException(
                    "a snapshot of " + id + " or its events were removed while it was being saved");
        });
    }

    /** Returns the content of a snapshot; empty if it was deleted or replaced meanwhile. */
    CompletionStage<Optional<Payload>> load(String id, KeyValue snapshot) {
        var reference = Reference.in(snapshot.value()).orElse(null);
        if (reference == null) return completedStage(Optional.of(Payload.of(snapshot.value())));
        return readChunks(snapshot, chunks(id, Numbered.sequence(snapshot), reference), new byte[reference.length], 0);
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
    CompletionStage<@Nullable Void> delete(String id, long first, long last) {
        var delete = store().when()
                .then(
                        Op.delete(keys.snapshots(id).between(first, last)),
                        Op.delete(keys.snapshotChunks(id, first, last)));
        // The read reveals a restore, which may have removed the newer snapshots.
        return store().get(Op.get(keys.highest(id)))
                .thenRun(shared::checkNotRestored)
                .thenCompose(checked -> delete.commit())
                .thenApply(done -> null);
    }

    /** Deletes the chunks at a sequence number, unless there is a snapshot. */
    CompletionStage<@Nullable Void> deleteUnusedChunks(String id, long sequence) {
        return store().when(Keys.key(keys.snapshots(id).at(sequence)).isAbsent())
                .then(Op.delete(keys.snapshotChunks(id, sequence, sequence)))
                .commit()
                .thenApply(done -> null);
    }
}
