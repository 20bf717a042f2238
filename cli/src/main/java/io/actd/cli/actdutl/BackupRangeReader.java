package io.actd.cli.actdutl;

import com.google.protobuf.ByteString;
import io.actd.cli.backup.RestorePoint;
import io.actd.cli.common.CommandException;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.RevisionRecords;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.ResponseHeader;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.actd.statemachine.range.RangeScan;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** Answers a range request from the files of a backup. Reads the whole snapshot, but holds only the range in memory. */
public final class BackupRangeReader {
    private final KeyRange range;
    private final SortedMap<ByteString, KeyValue> keyValues =
            new TreeMap<>(ByteString.unsignedLexicographicalComparator());

    private BackupRangeReader(KeyRange range) {
        this.range = range;
    }

    /**
     * Returns the response that a server would have given at that point. Its header has only the revision.
     *
     * @throws IOException or {@link CommandException} if a file is missing or corrupt
     */
    public static RangeResponse read(RestorePoint point, RangeRequest request) throws IOException {
        var reader = new BackupRangeReader(KeyRange.of(request.getKey(), request.getRangeEnd()));
        reader.readSnapshot(point);
        if (point.revision() > point.snapshot().revision()) reader.readChanges(point);
        return RangeScan.evaluate(request, List.copyOf(reader.keyValues.values()))
                .setHeader(ResponseHeader.newBuilder().setRevision(point.revision()))
                .build();
    }

    private void readSnapshot(RestorePoint point) throws IOException {
        var file = point.series().fetch(point.snapshot());
        StoreFile.verifyChecksum(file, true);
        try (var snapshot = StoreFile.open(file)) {
            snapshot.read("reading", (bucket, revision, record) -> {
                if (bucket != Bucket.KEY) return;
                var key = ByteString.copyFrom(RevisionRecords.userKey(record));
                if (key.isEmpty() || !range.contains(key)) return;
                if (RevisionRecords.isTombstone(revision)) keyValues.remove(key);
                else keyValues.put(key, KeyValue.parseFrom(record));
            });
        }
    }

    private void readChanges(RestorePoint point) throws IOException {
        long from = point.snapshot().revision();
        try (var changes = point.series().changesAfter(point.snapshot())) {
            while (changes.revisions().lastComplete() < point.revision()) {
                boolean more = changes.next((change, sub) -> {
                    var kv = change.getKv();
                    long revision = kv.getModRevision();
                    if (revision <= from || revision > point.revision() || !range.contains(kv.getKey())) return;
                    if (change.getType() == Event.EventType.DELETE) keyValues.remove(kv.getKey());
                    else keyValues.put(kv.getKey(), kv);
                });
                if (!more) throw CommandException.error("the backup ends before revision " + point.revision());
            }
        }
    }
}
