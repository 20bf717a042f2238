package io.actd.persistence.mvcc;

import com.google.protobuf.ByteString;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.mvcc.MvccStore.HistoryPage;
import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** Reads one page of past events (spec W-11, W-14, W-15). Single use. */
final class HistoryReader {
    // Keeps a selective filter from scanning the whole store for one page.
    private static final int READ_PER_MATCHED_BYTE = 16;

    private final Predicate<ByteString> keys;
    private final int maxRevisions;
    private final long maxBytes;
    private final long maxRevisionBytes;
    private final List<RevisionEvents> revisions = new ArrayList<>();
    private List<Event> events = new ArrayList<>();
    private long current;
    private long matchedBytes;
    private long readBytes;
    private long revisionBytes;

    HistoryReader(Predicate<ByteString> keys, int maxRevisions, long maxBytes, long maxRevisionBytes) {
        this.keys = keys;
        this.maxRevisions = maxRevisions;
        this.maxBytes = maxBytes;
        this.maxRevisionBytes = maxRevisionBytes;
    }

    HistoryPage read(BufferedBackend backend, long from, long to) {
        try (var records = backend.scan(Bucket.KEY, RevisionKeys.start(from), RevisionKeys.start(to + 1))) {
            while (records.next()) {
                long main = RevisionKeys.main(records.key());
                if (main != current) {
                    endRevision();
                    if (isFull()) return new HistoryPage(null, revisions, main, false);
                    current = main;
                    revisionBytes = 0;
                }
                add(records.key(), records.value());
                if (revisionBytes > maxRevisionBytes) return new HistoryPage(null, revisions, main, true);
            }
        }
        endRevision();
        return new HistoryPage(null, revisions, to + 1, false);
    }

    private void add(byte[] recordKey, byte[] record) {
        readBytes += record.length;
        // Records of other keys count too, so that a reader does not scan a million of them in one step.
        revisionBytes += RevisionEvents.EVENT_OVERHEAD_BYTES;
        if (record.length == 0) return;
        var kv = KeyValueDecoder.parse(record);
        if (!keys.test(kv.getKey())) return;
        revisionBytes += record.length;
        matchedBytes += record.length + RevisionEvents.EVENT_OVERHEAD_BYTES;
        events.add(KeyValueDecoder.event(recordKey, kv));
    }

    private void endRevision() {
        if (events.isEmpty()) return;
        revisions.add(new RevisionEvents(current, events));
        events = new ArrayList<>();
    }

    private boolean isFull() {
        return revisions.size() >= maxRevisions
                || matchedBytes >= maxBytes
                || readBytes / READ_PER_MATCHED_BYTE >= maxBytes;
    }
}
