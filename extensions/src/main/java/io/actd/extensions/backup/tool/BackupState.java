package io.actd.extensions.backup.tool;

import com.google.common.io.Closer;
import io.actd.extensions.api.restore.OfflineState;
import io.actd.extensions.api.restore.StoreFile;
import io.actd.extensions.backup.files.RestorePoint;
import io.actd.statemachine.operation.State;
import java.io.Closeable;
import java.io.IOException;
import java.util.function.Function;

/**
 * The state that a cluster had at a point of a backup. The point is restored into a temporary store, so a backup can
 * answer any query that a member can. A time refers to the clocks of the members, as in a query of the cluster. Not
 * thread-safe.
 */
public final class BackupState implements Closeable {
    /** Reads the changes of a replay before they are compacted. */
    @FunctionalInterface
    public interface Reader {
        /** The state has all changes after this revision, with their exact times. Returns false to stop the replay. */
        boolean readAfter(long revision);
    }

    private final Closer resources = Closer.create();
    private final LogReplayer replayer;

    /**
     * Restores a point.
     *
     * @throws IOException or {@link io.actd.extensions.api.tool.CommandException} if a file is missing or corrupt
     */
    public BackupState(RestorePoint point) throws IOException {
        StoreFile.verifyChecksum(point.series().fetch(point.snapshot()));
        try {
            var machine =
                    resources.register(OfflineState.ofSnapshot(point.series().fetch(point.snapshot())));
            replayer = new LogReplayer(point.series(), point.snapshot(), machine);
            resources.register(replayer::close);
            replayer.replayWrittenBy(point, afterRevision -> true);
        } catch (Throwable e) { // also an OutOfMemoryError, after which actdctl exits without running shutdown hooks
            resources.close();
            throw e;
        }
    }

    public long revision() {
        return replayer.state().appliedRevision();
    }

    /** Returns the result of a read, which must not refer to the store afterwards. */
    public <T> T read(Function<State, T> read) {
        return replayer.state().read(read);
    }

    /** Advances to a later point of the same series. The calls of the reader cover each new revision once. */
    public void advanceTo(RestorePoint point, Reader reader) throws IOException {
        replayer.replayWrittenBy(point, reader);
    }

    @Override
    public void close() throws IOException {
        resources.close();
    }
}
