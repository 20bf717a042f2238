package io.actd.extensions.api.restore;

import com.google.common.io.Closer;
import io.actd.extensions.Extensions;
import io.actd.extensions.api.tool.TempDirectory;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.protocol.api.ResponseHeader;
import io.actd.statemachine.AppliedLog.LogEntry;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.StateView;
import io.actd.statemachine.restore.StoreBuilder;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Runs the state machine of a member in a tool, which has no actors to flush or compact its store. */
public final class OfflineState implements Closeable {
    /** A tool flushes when its buffer has this many bytes. */
    public static final long FLUSH_BYTES = 4 << 20;

    private static final int RECORDS_PER_STEP = 10_000;

    private final Closer resources;
    private final BufferedBackend backend;
    private final StateMachine machine;

    /** @param store has the records of a snapshot, and is closed by the caller */
    OfflineState(StoreBuilder store) {
        this(store, Closer.create());
    }

    private OfflineState(StoreBuilder store, Closer resources) {
        store.finish(); // writes the applied index
        this.resources = resources;
        this.backend = new BufferedBackend(store.flush(), DataDirBuilder.ENVIRONMENT.failpoints());
        this.machine = open(backend);
    }

    /** Loads a snapshot into a temporary store, which closing deletes. It needs as much memory as a member. */
    public static OfflineState ofSnapshot(Path file) throws IOException {
        var resources = Closer.create();
        try {
            var directory = new TempDirectory();
            resources.register(directory::close);
            var store = new StoreBuilder(DataDirBuilder.ENVIRONMENT, directory.path(), Optional.empty());
            resources.register(store::close);
            Restorer.copy(file, store);
            return new OfflineState(store, resources);
        } catch (Throwable e) { // also an OutOfMemoryError, after which a tool exits without running shutdown hooks
            resources.close();
            throw e;
        }
    }

    /** Loads the state machine of a member with all extensions. */
    public static StateMachine open(BufferedBackend backend) {
        return StateMachine.open(
                backend,
                DataDirBuilder.ENVIRONMENT,
                StateMachine.Options.DEFAULTS.with(Extensions.state()),
                revision -> ResponseHeader.newBuilder().setRevision(revision).build());
    }

    public StateView view() {
        return machine.view();
    }

    /** Applies the next entry, and flushes if the buffer is full. */
    public void apply(LogEntry entry) {
        machine.apply(entry.toRaftEntry());
        if (backend.bufferedBytes() > FLUSH_BYTES) flush();
    }

    /** See {@link #flush(StateMachine)}. */
    public void flush() {
        flush(machine);
    }

    /**
     * Writes the buffered records, and then removes those that are compacted, so that a long log does not fill the
     * disk.
     */
    public static void flush(StateMachine machine) {
        machine.flush();
        var store = machine.view().store();
        for (var compaction = store.compactor().nextRunnable();
                compaction != null;
                compaction = store.compactor().nextRunnable()) {
            while (compaction.step(RECORDS_PER_STEP)) {}
            machine.flush();
        }
        if (store.space().isFragmented(false)) store.space().defragment(false, nanos -> {});
    }

    @Override
    public void close() throws IOException {
        resources.close();
    }
}
