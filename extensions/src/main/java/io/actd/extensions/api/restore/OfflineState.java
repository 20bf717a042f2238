package io.actd.extensions.api.restore;

import io.actd.extensions.Extensions;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.protocol.api.ResponseHeader;
import io.actd.statemachine.StateMachine;

/** Runs the state machine of a member in a tool, which has no actors to flush or compact its store. */
public final class OfflineState {
    /** A tool flushes when its buffer has this many bytes. */
    public static final long FLUSH_BYTES = 4 << 20;

    private static final int RECORDS_PER_STEP = 10_000;

    private OfflineState() {}

    /** Loads the state machine of a member with all extensions. */
    public static StateMachine open(BufferedBackend backend) {
        return StateMachine.open(
                backend,
                DataDirBuilder.ENVIRONMENT,
                StateMachine.Options.DEFAULTS.with(Extensions.state()),
                revision -> ResponseHeader.newBuilder().setRevision(revision).build());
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
}
