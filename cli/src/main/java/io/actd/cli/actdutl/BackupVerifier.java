package io.actd.cli.actdutl;

import io.actd.cli.backup.Backup;
import io.actd.cli.backup.BackupSeries;
import io.actd.cli.backup.SavedSnapshot;
import io.actd.cli.common.CommandException;
import io.actd.cli.common.CommandRunner;
import io.actd.persistence.mvcc.RevisionRecords;
import io.actd.protocol.api.HashKVResponse;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Verifies a backup: replays the changes onto the snapshots, and compares the resulting hashes with those that the
 * server reported for the same revisions. Keeps keys in memory, but no values.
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
        var all = backup.series();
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
        } catch (IOException | CommandException e) {
            var reason = CommandRunner.reason(e);
            errors.accept(reason.contains(what) ? reason : what + ": " + reason);
            problems++;
        }
    }

    private void check(BackupSeries series) {
        for (var snapshot : series.snapshots()) {
            snapshots++;
            attempt(snapshot.path().toString(), () -> {
                long revision = SnapshotVerifier.revision(series.fetch(snapshot));
                if (revision != snapshot.revision()) throw new IOException("unexpected snapshot revision " + revision);
            });
        }
        files += series.changes().size();
        if (series.changes().isEmpty()) return;
        var serverHash = new ArrayList<HashKVResponse>();
        attempt(series.directory().toString(), () -> {
            try (var reader = series.allChanges()) {
                while (reader.next((change, sub) -> {})) {
                    if (reader.message() instanceof HashKVResponse hash) serverHash.add(hash);
                }
            }
        });
        var previous = HashKVResponse.getDefaultInstance();
        for (var hash : serverHash) {
            if (hash.equals(previous)) continue; // nothing was written between two snapshots
            for (var snapshot : snapshotsBetween(series, previous.getHashRevision(), hash.getHashRevision())) {
                attempt(snapshot.path().toString(), () -> compare(series, snapshot, hash));
            }
            previous = hash;
        }
    }

    /**
     * Returns the snapshots to check against the hash at revision {@code to}: all since the previous hash, at revision
     * {@code from}. Usually there are two; more if the server or the recorder stopped before a snapshot's hash was
     * saved.
     */
    private static List<SavedSnapshot> snapshotsBetween(BackupSeries series, long from, long to) {
        var first = series.snapshotAtOrBefore(Math.min(from, to));
        return series.snapshots().stream()
                .dropWhile(each -> first != null && each.revision() < first.revision())
                .filter(each -> each.revision() == to || (each.revision() < to && series.hasChangesSince(each)))
                .toList();
    }

    private void compare(BackupSeries series, SavedSnapshot snapshot, HashKVResponse serverHash) throws IOException {
        // For a revision it has compacted, the server's hash covers records that the snapshot lacks.
        try (var store = StoreFile.open(series.fetch(snapshot))) {
            if (store.compactedRevision() > serverHash.getCompactRevision()) return;
        }
        long revision = serverHash.getHashRevision();
        var replayed = RevisionRecords.hashKv(
                records -> replay(series, snapshot, revision, records), serverHash.getCompactRevision(), revision);
        if (replayed.hash() != serverHash.getHash()) {
            throw new IOException("replaying up to revision " + revision + " gives the hash "
                    + Integer.toUnsignedString(replayed.hash()) + ", and the server had "
                    + Integer.toUnsignedString(serverHash.getHash()));
        }
        hashes++;
    }

    private static void replay(
            BackupSeries series, SavedSnapshot snapshot, long to, RevisionRecords.RecordConsumer records)
            throws IOException {
        try (var store = StoreFile.open(series.fetch(snapshot))) {
            store.readBucket("key", records::accept);
        }
        if (snapshot.revision() == to) return;
        try (var changes = series.changesAfter(snapshot)) {
            boolean more = true;
            while (more && changes.revisions().lastComplete() < to) {
                more = changes.next((change, sub) -> {
                    if (change.getKv().getModRevision() > snapshot.revision())
                        RevisionRecords.encode(change, sub, records);
                });
            }
        }
    }
}
