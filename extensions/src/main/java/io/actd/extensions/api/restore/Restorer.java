package io.actd.extensions.api.restore;

import io.actd.statemachine.restore.StoreBuilder;
import io.actd.statemachine.snapshot.BoltSnapshot;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates a member of a new cluster from a snapshot. Keeps everything except the old membership and applied index (spec
 * FM-82).
 *
 * @param check whether the snapshot must have a correct checksum
 * @param laterChanges adds the changes after the snapshot
 */
public record Restorer(Path file, boolean check, NewMember member, ChangeSource laterChanges) {
    /** Adds changes to a store that was filled from a snapshot. */
    @FunctionalInterface
    public interface ChangeSource {
        ChangeSource NONE = (state, revision) -> revision;

        /**
         * Returns the new revision.
         *
         * @param state loads the state machine of the store. Call it at most once
         */
        long addTo(Supplier<OfflineState> state, long revision) throws IOException;
    }

    /** Returns the revision of the new store. */
    long writeTo(Path dataDir, @Nullable Path walDir, Consumer<String> warnings) throws IOException {
        try (var target = DataDirBuilder.begin(dataDir, walDir);
                var checker = Executors.newSingleThreadExecutor()) {
            // Both are slow, so the checksum is computed while the records are copied.
            var checked = checker.submit(() -> StoreFile.verifyChecksum(file, check, bytes -> {}));
            try {
                return writeTo(target, checked, warnings);
            } catch (IOException | RuntimeException | OutOfMemoryError e) {
                // A checksum mismatch is the more likely cause, so throw that instead if there is one.
                result(checked);
                throw e;
            }
        }
    }

    private long writeTo(DataDirBuilder target, Future<byte[]> checked, Consumer<String> warnings) throws IOException {
        try (var store = target.newStore()) {
            long revision = laterChanges.addTo(() -> new OfflineState(store), copy(file, store));
            long fingerprint = ByteBuffer.wrap(result(checked)).getLong();
            return member.finish(target, store, revision, fingerprint, warnings);
        }
    }

    /** Copies the records of a snapshot into a store, and returns the snapshot's revision. */
    public static long copy(Path file, StoreBuilder store) throws IOException {
        try (var snapshot = StoreFile.open(file)) {
            return snapshot.read(
                    "restoring", BoltSnapshot.withFeatureLevel(snapshot.file(), StoreFile.BUCKETS, store::put));
        }
    }

    private static byte[] result(Future<byte[]> checked) throws IOException {
        try {
            return checked.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof IOException failed) throw failed;
            if (e.getCause() instanceof RuntimeException failed) throw failed;
            throw new IOException(e.getCause());
        } catch (InterruptedException e) {
            throw new InterruptedIOException();
        }
    }
}
