package io.actd.extensions.backup.tool;

import io.actd.extensions.api.restore.OfflineState;
import io.actd.extensions.api.restore.Restorer;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.PointInTime;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.extensions.backup.LogPages;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.RestorePoint;
import io.actd.extensions.backup.files.SavedSnapshot;
import io.actd.extensions.backup.files.SeriesReader;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.statemachine.AppliedLog.LogEntry;
import io.actd.statemachine.StateView;
import java.io.IOException;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Applies the log entries of a backup to one of its snapshots. It uses the state machine of a member, so every command
 * and every table is restored. It needs as much memory as a member.
 */
final class LogReplayer implements AutoCloseable {
    /** A store has the exact times of at least this many of its latest revisions. */
    private static final long EXACT_REVISIONS = 3000;

    private final OfflineState machine;
    private final StateView state;
    /** Null if the series has only snapshots. */
    private final @Nullable SeriesReader changes;

    private final EventConverter events;
    private ReadLogResponse page = ReadLogResponse.getDefaultInstance();

    /** @param machine has the state of the snapshot, and is closed by the caller */
    LogReplayer(BackupSeries series, SavedSnapshot snapshot, OfflineState machine) {
        this.machine = machine;
        this.state = machine.view();
        this.changes = series.changes().isEmpty() ? null : series.changesAfter(snapshot);
        this.events = new EventConverter(state);
    }

    /** Returns the changes up to a restore point. */
    static Restorer.ChangeSource upTo(RestorePoint target, Consumer<String> warnings) {
        return (machine, revision) -> {
            if (target.isSnapshot()) return revision;

            try (var replayer = new LogReplayer(target.series(), target.snapshot(), machine.get())) {
                replayer.replayWrittenBy(target, afterRevision -> true);
                if (replayer.events.wasUsed()) {
                    replayer.finishEvents();
                    warnings.accept("this backup has only the changes of keys. Users, roles and quotas are those of "
                            + PointInTime.text(target.snapshot().time()));
                }
                replayer.state.store().space().defragment(true, nanos -> {});
                return replayer.state.appliedRevision();
            }
        };
    }

    private void finishEvents() {
        var last = events.finish();
        while (state.appliedIndex() < LogPages.lastIndex(last)) {
            machine.apply(LogPages.entry(last, state.appliedIndex() + 1));
        }
        machine.flush();
    }

    StateView state() {
        return state;
    }

    /** Applies the entries up to a point, and flushes the store. A later call continues with the next entry. */
    void replayTo(RestorePoint target) throws IOException {
        long revisions = target.revision() - state.appliedRevision();
        try (var progress = new ProgressBar("adding changes", Unit.REVISIONS, revisions)) {
            while (!target.endsAt(state.appliedRevision())) {
                if (state.appliedIndex() < LogPages.lastIndex(page)) {
                    apply(LogPages.entry(page, state.appliedIndex() + 1), progress);
                } else if (!readRecord(target::includes)) {
                    break;
                }
            }
        }
        finish(target);
    }

    /**
     * Like {@link #replayTo}, but a time refers to when an entry was written, and not to when it was saved. The two
     * differ for the entries that a backup has fetched after an interruption.
     */
    void replayWrittenBy(RestorePoint target, BackupState.Reader reader) throws IOException {
        long readRevision = state.appliedRevision();
        try (var progress = new ProgressBar("reading changes", Unit.REVISIONS, target.revision() - readRevision)) {
            while (!target.endsAt(state.appliedRevision()) && hasEntry(target)) {
                long revision = state.appliedRevision();
                var entry = LogPages.entry(page, state.appliedIndex() + 1);
                var command = entry.command();
                if (revision >= target.revision() && !target.includes(writtenMillis(command))) break;
                // Compactions must be applied, because they bound the store and can make later commands fail.
                if (revision > readRevision && (compacts(command) || revision - readRevision >= EXACT_REVISIONS)) {
                    if (!reader.readAfter(readRevision)) return;
                    readRevision = revision;
                }
                apply(entry, progress);
            }
        }
        finish(target);
        if (state.appliedRevision() > readRevision) reader.readAfter(readRevision);
    }

    /** A write has no time while the cluster has a member that runs etcd, so it gets the time at which it was saved. */
    private long writtenMillis(InternalRaftRequest command) {
        boolean isWrite = command.hasPut() || command.hasDeleteRange() || command.hasTxn() || command.hasLeaseRevoke();
        return isWrite && command.getUnixMillis() == 0
                ? Objects.requireNonNull(changes).millis()
                : command.getUnixMillis();
    }

    /**
     * Reads records until the page has the next entry. Returns false if no further entry can have been written by the
     * target.
     */
    private boolean hasEntry(RestorePoint target) throws IOException {
        while (state.appliedIndex() >= LogPages.lastIndex(page)) {
            if (changes == null) return false;
            boolean isLater = !target.includes(changes.millis());
            if (isLater && changes.isUpToDate() && state.appliedRevision() >= target.revision()) return false;
            if (readRecord(millis -> true)) continue;
            if (isLater && !events.wasUsed() && page.getAppliedRevision() == 0) {
                throw CommandException.error("the backup was interrupted, and has not caught up with that time");
            }
            return false;
        }
        return true;
    }

    private static boolean compacts(InternalRaftRequest command) {
        var standby = command.getStandbyUpdate();
        return command.hasCompaction() || standby.hasCompactRevision() || standby.getBumpRevision() > 0;
    }

    private void apply(LogEntry entry, ProgressBar progress) {
        long before = state.appliedRevision();
        machine.apply(entry);
        progress.add(state.appliedRevision() - before);
    }

    private void finish(RestorePoint target) {
        if (state.appliedRevision() < target.revision()) {
            throw CommandException.error("the backup ends before revision " + target.revision());
        }
        // A standby's series continues when the revision of its source jumps.
        if (state.store().jumps().isLost(target.revision())) {
            throw CommandException.error("revision " + target.revision() + " was skipped by a recovery");
        }
        machine.flush();
    }

    /** Returns false if the next record was saved at a time that is not accepted, or if there is none. */
    private boolean readRecord(LongPredicate accepted) throws IOException {
        if (changes == null || !changes.next() || !accepted.test(changes.millis())) return false;
        var saved = changes.lastLogPage();
        page = saved != null ? saved : events.toPage(Objects.requireNonNull(changes.message()), changes.millis());
        SeriesReader.requireNoGap(state.appliedIndex(), page);
        return true;
    }

    @Override
    public void close() throws IOException {
        if (changes != null) changes.close();
    }
}
