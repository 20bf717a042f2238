package io.actd.cli.actdutl;

import static io.actd.extensions.api.restore.DataDirBuilder.ENVIRONMENT;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.actd.extensions.api.tool.CommandException;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.ProgressReporter.Unit;
import io.actd.persistence.mvcc.checkpoint.IndexCheckpoint;
import io.actd.persistence.mvcc.revision.KeyChange;
import io.actd.persistence.mvcc.revision.RevisionJumps;
import io.actd.persistence.mvcc.revision.RevisionKeys;
import io.actd.persistence.mvcc.revision.RevisionRecords;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.statemachine.restore.StoreBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Copies the revisions of a damaged store. Up to its revision, the checkpoint of the key index says which records must
 * exist and what their keys are. After it, a missing record shows only as a gap in the numbering.
 *
 * <p>A lost put is replaced by one with a marker as its value. It hides the key's older values, and lets the WAL's
 * entries compare its revisions as they did on the member. An entry that copies the lost value copies the marker.
 */
final class RevisionCopier {
    private final ByteString marker = ByteString.copyFromUtf8(UUID.randomUUID().toString());
    private final StoreBuilder target;
    private long lastRevision = 1;
    private long unnamedRevision;
    private boolean hasMarkers;
    private RevisionJumps jumps = RevisionJumps.NONE;

    RevisionCopier(StoreBuilder target) {
        this.target = target;
    }

    /** Names gaps in the numbering that are no sign of damage. */
    void expect(RevisionJumps known) {
        jumps = known;
    }

    boolean isLost(KeyValue kv) {
        return kv.getValue().startsWith(marker);
    }

    boolean hasMarkers() {
        return hasMarkers;
    }

    /** Returns the last revision that may have a lost change of an unknown key, or 0 if there is none. */
    long unnamedRevision() {
        return unnamedRevision;
    }

    /**
     * Copies the records, and leaves the target at the revision of the source.
     *
     * @param newestKey the last record to copy; null for all
     * @param compacted the revision up to which a compaction may have deleted records
     */
    void copy(DamagedStore store, DamagedStore.Revisions source, byte @Nullable [] newestKey, long compacted)
            throws IOException {
        var expected = store.newDatabase("expected");
        long checkpoint;
        try (var progress = new ProgressBar("reading the key index", Unit.REVISIONS, 0)) {
            checkpoint = readCheckpoint(store, change -> {
                var key = change.recordBytes() == 0
                        ? RevisionKeys.tombstone(change.main(), change.sub())
                        : RevisionKeys.put(change.main(), change.sub());
                expected.put(Bucket.KEY, key, describe(change).toByteArray());
                progress.add(1);
            });
        }
        var end = newestKey == null ? null : RecordCodec.successor(newestKey);
        try (var progress = new ProgressBar(
                "copying the revisions", Unit.BYTES, source.records().sizeBytes())) {
            // An older checkpoint lacks the deletions that the compaction has removed together with their puts.
            boolean missingIsCompacted = source.intact() && checkpoint < compacted;
            try (var changes = expected.flush().scan(Bucket.KEY, new byte[0], end)) {
                while (checkpoint > 0 && changes.next()) {
                    progress.add(copyExpected(
                            source, changes.key(), KeyValue.parseFrom(changes.value()), missingIsCompacted));
                }
            }
            copyAfter(Math.max(1, checkpoint), source, newestKey, source.intact() ? compacted : 0, progress);
        }
        long revision = newestKey == null ? Math.max(checkpoint, compacted) : revisionOf(newestKey);
        if (revision > lastRevision) target.put(Bucket.KEY, RevisionKeys.put(revision, 0), new byte[0]);
    }

    /** Returns the main revision of a record's key, or that of an empty store for an empty key. */
    static long revisionOf(byte[] key) {
        return key.length == 0 ? 1 : RevisionKeys.main(key);
    }

    /** Returns the revision of the checkpoint, or -1 if it is missing or unreadable. */
    static long readCheckpoint(DamagedStore store, Consumer<KeyChange> changes) {
        try {
            return IndexCheckpoint.read(ENVIRONMENT.disk(), store.directory.resolve(SplitBackend.CHECKPOINT), changes);
        } catch (IOException unreadable) {
            return -1;
        }
    }

    /** The result has the length of the value in place of the value. */
    private static KeyValue describe(KeyChange change) {
        return KeyValue.newBuilder()
                .setKey(ByteString.copyFrom(change.key()))
                .setModRevision(change.main())
                .setCreateRevision(change.createRevision())
                .setVersion(change.version())
                .setLease(change.lease())
                .setValue(ByteString.copyFrom(Ints.toByteArray(change.liveBytes() - change.key().length)))
                .build();
    }

    /** Returns the bytes that were read. */
    private int copyExpected(DamagedStore.Revisions source, byte[] key, KeyValue expected, boolean missingIsCompacted) {
        byte[] record;
        try {
            record = source.records().get(Bucket.KEY, key);
            if (record == null && missingIsCompacted) return 0;
        } catch (UncheckedIOException damaged) {
            record = null;
        }
        if (record == null) {
            putLost(key, expected, Ints.fromByteArray(expected.getValue().toByteArray()));
            return 0;
        }
        if (!Arrays.equals(RevisionRecords.userKey(record), expected.getKey().toByteArray())) {
            throw CommandException.error("the checkpoint of the key index belongs to another store: salvage"
                    + " a copy without the directory \"checkpoint\"");
        }
        put(key, record);
        return record.length;
    }

    /** @param gapsUpTo the revision up to which gaps are no sign of damage */
    private void copyAfter(
            long revision,
            DamagedStore.Revisions source,
            byte @Nullable [] newestKey,
            long gapsUpTo,
            ProgressBar progress)
            throws IOException {
        var previous = RevisionKeys.put(revision, Integer.MAX_VALUE);
        long lastGap = 0;
        try (var records = source.records()
                .scan(Bucket.KEY, previous, newestKey == null ? null : RecordCodec.successor(newestKey))) {
            for (; records.next(); previous = records.key()) {
                var key = records.key();
                long main = RevisionKeys.main(key);
                int sub = RevisionKeys.sub(key);
                boolean follows = main == RevisionKeys.main(previous)
                        ? sub == RevisionKeys.sub(previous) + 1
                        : main == jumps.ceiling(RevisionKeys.main(previous) + 1)
                                && sub == 0
                                && !isCut(source, previous);
                if (!follows) lastGap = sub == 0 ? main - 1 : main;
                progress.add(copyCurrent(records));
            }
        }
        if (newestKey != null && Arrays.compareUnsigned(previous, newestKey) < 0) lastGap = revisionOf(newestKey);
        if (newestKey == null && !source.intact()) lastGap = RevisionKeys.main(previous) + 1;
        if (lastGap > gapsUpTo) unnamedRevision = Math.max(unnamedRevision, lastGap);
    }

    private static boolean isCut(DamagedStore.Revisions source, byte[] key) {
        return source.cuts().stream().anyMatch(cut -> Arrays.equals(cut, key));
    }

    /** Returns the bytes that were read. */
    private int copyCurrent(Backend.Cursor records) throws IOException {
        byte[] record;
        try {
            record = records.value();
        } catch (DamagedRecordException damaged) {
            var probable = damaged.withBitFlippedBack();
            if (probable == null || !RevisionRecords.isValid(records.key(), probable)) {
                unnamedRevision = RevisionKeys.main(records.key());
            } else {
                var kv = KeyValue.parseFrom(probable);
                putLost(records.key(), kv, kv.getValue().size());
            }
            return 0;
        }
        put(records.key(), record);
        return record.length;
    }

    private void putLost(byte[] key, KeyValue kv, int valueBytes) {
        if (RevisionKeys.isTombstone(key)) {
            put(key, KeyValue.newBuilder().setKey(kv.getKey()).build().toByteArray());
            return;
        }
        // Quotas depend on the length.
        var value = Arrays.copyOf(marker.toByteArray(), Math.max(marker.size(), valueBytes));
        put(
                key,
                kv.toBuilder()
                        .setVersion(Math.max(1, kv.getVersion()))
                        .setValue(ByteString.copyFrom(value))
                        .build()
                        .toByteArray());
        hasMarkers = true;
    }

    private void put(byte[] key, byte[] record) {
        target.put(Bucket.KEY, key, record);
        lastRevision = RevisionKeys.main(key);
    }
}
