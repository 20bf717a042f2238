package io.actd.cli.actdutl;

import io.actd.cli.backup.BackupSeries;
import io.actd.cli.backup.RestorePoint;
import io.actd.cli.backup.SavedSnapshot;
import io.actd.cli.backup.TempDirectory;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.restore.StoreBuilder;
import java.io.IOException;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads the state that a cluster had at a point of a backup. The point is restored into a temporary store, so a backup can
 * answer any query that a member can.
 */
public final class BackupState {
    private BackupState() {}

    /**
     * Returns the result of a read, which must not refer to the store afterwards.
     *
     * @throws IOException or {@link io.actd.cli.common.CommandException} if a file is missing or corrupt
     */
    public static <T> T read(RestorePoint point, Function<State, T> read) throws IOException {
        StoreFile.verifyChecksum(point.series().fetch(point.snapshot()));
        try (var directory = new TempDirectory();
                var store = load(point.series(), point.snapshot(), directory);
                var replayer = new LogReplayer(point.series(), point.snapshot(), store)) {
            replayer.replayTo(point);
            return replayer.state().read(read);
        }
    }

    /** Returns a new store with the records of a snapshot. The caller closes it. */
    static StoreBuilder load(BackupSeries series, SavedSnapshot snapshot, TempDirectory directory) throws IOException {
        var store = new StoreBuilder(DataDirBuilder.ENVIRONMENT, directory.path(), Optional.empty());
        try {
            Restorer.copy(series.fetch(snapshot), store);
            return store;
        } catch (IOException | RuntimeException e) {
            store.close();
            throw e;
        }
    }
}
