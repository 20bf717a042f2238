package io.actd.extensions.backup.tool;

import io.actd.extensions.api.restore.OfflineState;
import io.actd.extensions.api.restore.StoreFile;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.CommandRunner;
import io.actd.extensions.backup.files.Backup;
import io.actd.extensions.backup.files.BackupSeries;
import io.actd.extensions.backup.files.RestorePoint;
import io.actd.extensions.backup.files.SavedSnapshot;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.extension.ReadLogResponse;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Consumer;

/**
 * Verifies a backup. It restores each snapshot into a temporary store, and applies the log up to the next hash that the
 * server has reported. The store must then have the same hash.
 */
final class BackupVerifier {
    private final Consumer<String> errors;
    private int snapshots;
    private int files;
    private int hashes;
    private int problems;

    BackupVerifier(Consumer<String> errors) {
        this.errors = errors;
    }

    /** Returns a summary, or throws {@link CommandException} if the backup has problems. */
    String check(Backup backup) throws IOException {
        for (var loss : backup.losses()) {
            errors.accept(loss.text());
            problems++;
        }
        var all = backup.series();
        all.forEach(BackupSeries::requireReadable);
        if (all.isEmpty()) throw CommandException.error(backup + " holds no backup of \"actdctl backup run\"");
        for (var series : all) check(series);
        if (problems > 0) throw CommandException.error(problems + " problems in " + backup);
        if (snapshots == 0) throw CommandException.error(backup + " has no snapshot yet: nothing can be restored");
        return backup + " is valid: " + snapshots + " snapshots, " + files + " change files; " + hashes
                + " replayed hashes match the server's";
    }

    private interface Check {
        void check() throws IOException;
    }

    private void attempt(String what, Check step) {
        try {
            step.check();
        } catch (IOException | CommandException | IllegalStateException e) {
            var reason = CommandRunner.reason(e);
            errors.accept(reason.contains(what) ? reason : what + ": " + reason);
            problems++;
        }
    }

    private void check(BackupSeries series) {
        snapshots += series.snapshots().size();
        files += series.changes().size();
        var serverHashes = new ArrayList<HashKVResponse>();
        var firstIndex = new LongAccumulator(Math::min, Long.MAX_VALUE);
        attempt(series.directory().toString(), () -> {
            if (series.changes().isEmpty()) return;
            try (var reader = series.allChanges()) {
                while (reader.next()) {
                    if (reader.message() instanceof HashKVResponse hash) serverHashes.add(hash);
                    if (reader.message() instanceof ReadLogResponse page) firstIndex.accumulate(page.getAfterIndex());
                }
            }
        });
        // Without a log there are events, which have no index.
        long logStart = firstIndex.get() == Long.MAX_VALUE ? 0 : firstIndex.get();
        for (var snapshot : series.snapshots()) {
            attempt(snapshot.path().toString(), () -> {
                long revision = StoreFile.verify(series.fetch(snapshot));
                if (revision != snapshot.revision()) throw new IOException("unexpected snapshot revision " + revision);
                if (series.hasChangesSince(snapshot)) replay(series, snapshot, logStart, serverHashes);
            });
        }
    }

    /**
     * Compares the hash of the snapshot's revision and the next later one. Without a later one, it applies the whole
     * log.
     */
    private void replay(BackupSeries series, SavedSnapshot snapshot, long logStart, List<HashKVResponse> serverHashes)
            throws IOException {
        try (var machine = OfflineState.ofSnapshot(series.fetch(snapshot));
                var replayer = new LogReplayer(series, snapshot, machine)) {
            // The retention may have deleted entries after an old snapshot that wrote no revision, such as lease
            // grants.
            boolean isLast = snapshot.equals(series.snapshots().getLast());
            if (!isLast && replayer.state().appliedIndex() < logStart) return;
            // A snapshot and its hash may be ahead of the saved log.
            long lastRevision = Math.max(snapshot.revision(), series.lastRevision());
            for (var hash : serverHashes.stream().distinct().toList()) {
                long revision = hash.getHashRevision();
                if (revision < snapshot.revision() || revision > lastRevision) continue;
                replayer.replayTo(new RestorePoint(series, snapshot, revision, null));
                // The hash of a revision that the server has just compacted covers records that are removed here.
                if (replayer.state().store().compactedRevision() <= hash.getCompactRevision()) {
                    compare(replayer.state().store(), hash);
                }
                if (revision > snapshot.revision()) return;
            }
            replayer.replayTo(new RestorePoint(series, snapshot, snapshot.revision(), Instant.MAX));
        }
    }

    /** The server may have compacted its store further than this one, because it hashed the revision later. */
    private void compare(MvccStore store, HashKVResponse serverHash) throws IOException {
        long revision = serverHash.getHashRevision();
        var hash = store.compactor().incrementalHash(revision, serverHash.getCompactRevision());
        while (hash.step()) {}
        int replayed = hash.value().orElseThrow();
        if (replayed != serverHash.getHash()) {
            throw new IOException("replaying up to revision " + revision + " gives the hash "
                    + Integer.toUnsignedString(replayed) + ", and the server had "
                    + Integer.toUnsignedString(serverHash.getHash()));
        }
        hashes++;
    }
}
