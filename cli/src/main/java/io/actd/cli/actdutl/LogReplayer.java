package io.actd.cli.actdutl;

import io.actd.cli.backup.RestorePoint;
import io.actd.cli.backup.SeriesReader;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.PointInTime;
import io.actd.cli.common.ProgressBar;
import io.actd.node.extension.Extensions;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.mvcc.RevisionRecords;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.snapshot.AppliedLog;
import io.actd.statemachine.snapshot.BoltSnapshot;
import java.io.IOException;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * Applies the log entries of a backup to its snapshot with the state machine of a member, so that every command and every
 * table is restored. Checks the result against the backup's watch events. Needs as much memory as a member.
 */
final class LogReplayer {
    private static final long FLUSH_BYTES = 4 << 20;

    private final RestorePoint target;
    private final BufferedBackend backend;
    private final StateMachine state;

    private LogReplayer(RestorePoint target, Backend store) {
        this.target = target;
        this.backend = new BufferedBackend(store, DataDirBuilder.ENVIRONMENT.failpoints());
        this.state = StateMachine.open(
                backend,
                DataDirBuilder.ENVIRONMENT,
                StateMachine.Options.DEFAULTS.with(Extensions.state()),
                revision -> ResponseHeader.getDefaultInstance());
    }

    /** Returns the changes up to a restore point. If the backup has no log, they are its watch events, with a warning. */
    static Restorer.ChangeSource upTo(RestorePoint target, Consumer<String> warnings) {
        return (snapshot, store, revision) -> {
            if (target.isSnapshot()) return revision;
            if (!snapshot.has(BoltSnapshot.VERSION_BUCKET) || !target.series().hasLog()) {
                warnings.accept("Warning: this backup is of etcd or an older actd, and has only the changes of keys."
                        + " Users, roles, quotas and request IDs are those of "
                        + PointInTime.text(target.snapshot().time()));
                return new ChangeReplayer(target).addTo(snapshot, store, revision);
            }
            store.finish(); // writes the applied index
            return new LogReplayer(target, store.flush()).replay();
        };
    }

    private long replay() throws IOException {
        try (var changes = target.series().changesAfter(target.snapshot());
                var progress = new ProgressBar("adding changes", 0)) {
            while (!target.endsAt(changes.revisions().lastComplete())
                    && changes.next(this::check)
                    && target.includes(changes.millis())) {
                if (!(changes.message() instanceof ReadLogResponse page)) continue;
                apply(page);
                progress.add(page.getSerializedSize());
            }
        }
        if (state.appliedRevision() < target.revision())
            throw CommandException.error("the backup ends before revision " + target.revision());
        flush();
        state.store().defragment(nanos -> {});
        return state.appliedRevision();
    }

    private void apply(ReadLogResponse page) throws IOException {
        if (!target.endsAt(state.appliedRevision())) SeriesReader.requireNoGap(state.appliedIndex(), page);
        while (state.appliedIndex() < AppliedLog.lastIndex(page) && !target.endsAt(state.appliedRevision())) {
            state.apply(AppliedLog.entry(page, state.appliedIndex() + 1));
            if (state.bufferedBytes() > FLUSH_BYTES) flush();
        }
    }

    /** An event is saved after the entry that caused it. */
    private void check(Event event, int sub) {
        long revision = event.getKv().getModRevision();
        if (revision <= state.store().compactedRevision() || revision > target.revision()) return;
        RevisionRecords.encode(event, sub, (key, value) -> {
            if (!Arrays.equals(value, backend.get(Bucket.KEY, key)))
                throw CommandException.error("the log and the saved changes differ at revision " + revision
                        + ": restore an earlier one with --at");
        });
    }

    private void flush() {
        var flush = state.beginFlush();
        if (flush != null) flush.run();
        ChangeReplayer.finishCompactions(state.store(), backend);
    }
}
