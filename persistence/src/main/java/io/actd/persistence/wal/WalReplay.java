package io.actd.persistence.wal;

import io.actd.persistence.wal.SegmentReader.ReadResult.Valid;
import io.actd.protocol.wal.Metadata;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.SnapshotMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reconstructs the state of a WAL from its records in one pass (spec FM-29, FM-31).
 *
 * <p>A snapshot record takes effect once a hard state commits its index. The entries up to it are then dropped, so
 * memory holds little more than the entries after the last snapshot. A gap between entries is an error only if no
 * snapshot covers it.
 */
final class WalReplay {
    private enum Expect {
        CRC,
        METADATA,
        ANY
    }

    private @Nullable WalMetadata metadata;
    private HardState hardState = HardState.ZERO;
    private @Nullable SnapshotMetadata snapshot;
    private final List<SnapshotMetadata> uncommittedSnapshots = new ArrayList<>();
    private final Map<Long, Long> snapshotTerms = new HashMap<>();
    private final List<Entry> entries = new ArrayList<>();
    private @Nullable CorruptWalException gap;
    private Expect expect = Expect.CRC;
    private Path path = Path.of("");

    /** Each segment starts with a checksum and the metadata (spec FM-21). */
    void startSegment(Path segment) {
        path = segment;
        expect = Expect.CRC;
    }

    /** Returns true once the header of the current segment has been read. */
    boolean isHeaderComplete() {
        return expect == Expect.ANY;
    }

    void accept(Valid record) throws IOException {
        var expected = expect;
        if (expected == Expect.CRC && record.type() != RecordFrame.CRC) {
            throw corruption(record, "no checksum at the head");
        }
        if (expected == Expect.METADATA && record.type() != RecordFrame.METADATA) {
            throw corruption(record, "no metadata at the head");
        }
        switch (record.type()) {
            case RecordFrame.METADATA -> metadata(record);
            case RecordFrame.ENTRY -> entry(record);
            case RecordFrame.STATE -> state(record);
            case RecordFrame.CRC -> {}
            case RecordFrame.SNAPSHOT -> snapshot(record);
            default -> throw corruption(record, "unknown record type " + record.type());
        }
        if (expected != Expect.ANY) expect = expected == Expect.CRC ? Expect.METADATA : Expect.ANY;
    }

    /** Returns the member and cluster ids, which are known once a header is complete. */
    WalMetadata metadata() {
        return Objects.requireNonNull(metadata);
    }

    /** Returns the content of the WAL, which ends at {@code offset} of the current segment. */
    WalRecovery finish(long offset) {
        if (metadata == null) throw new CorruptWalException(path, offset, "no metadata");
        if (snapshot == null) {
            throw new CorruptWalException(path, offset, "no snapshot record within the committed entries");
        }
        long firstIndex =
                entries.isEmpty() ? snapshot.index() + 1 : entries.getFirst().index();
        if (firstIndex > snapshot.index() + 1) {
            if (gap != null) throw gap;
            throw new CorruptWalException(
                    path, offset, "entries start at " + firstIndex + ", the last snapshot is at " + snapshot.index());
        }
        var recovery = new WalRecovery(metadata, hardState, snapshot, entries);
        if (hardState.commitIndex() > recovery.lastIndex()) { // spec FM-35
            throw new CorruptWalException(
                    path,
                    offset,
                    "commit index " + hardState.commitIndex() + " is beyond the last entry " + recovery.lastIndex());
        }
        return recovery;
    }

    private void metadata(Valid record) throws IOException {
        var message = RecordDecoder.message(path, record, Metadata.parser());
        var read = new WalMetadata(message.getNodeID(), message.getClusterID());
        if (metadata != null && !metadata.equals(read)) throw corruption(record, "metadata differ from those before");
        metadata = read;
    }

    private void state(Valid record) throws IOException {
        hardState = RecordDecoder.state(path, record);
        for (var candidate : uncommittedSnapshots) {
            if (candidate.index() <= hardState.commitIndex()) adopt(candidate);
        }
        uncommittedSnapshots.removeIf(candidate -> candidate.index() <= hardState.commitIndex());
    }

    private void snapshot(Valid record) throws IOException {
        var read = RecordDecoder.snapshot(path, record);
        var earlierTerm = snapshotTerms.putIfAbsent(read.index(), read.term());
        if (earlierTerm != null && earlierTerm != read.term()) {
            throw corruption(record, "snapshot at index " + read.index() + " has another term than before");
        }
        if (read.index() <= hardState.commitIndex()) adopt(read);
        else uncommittedSnapshots.add(read);
    }

    private void adopt(SnapshotMetadata committed) {
        if (snapshot != null && committed.index() < snapshot.index()) return;
        snapshot = committed;
        int covered = 0;
        while (covered < entries.size() && entries.get(covered).index() <= committed.index()) covered++;
        var last = covered == 0 ? null : entries.get(covered - 1);
        // §7: later entries are retained only if the WAL has the snapshot's last entry.
        boolean otherEntry = last != null && last.index() == committed.index() && last.term() != committed.term();
        entries.subList(0, otherEntry ? entries.size() : covered).clear();
    }

    private void entry(Valid record) throws IOException {
        var entry = RecordDecoder.entry(path, record);
        if (snapshot != null && entry.index() <= snapshot.index()) return;
        if (!entries.isEmpty()) {
            long known = entry.index() - entries.getFirst().index();
            if (known > entries.size()) {
                gap = corruption(
                        record,
                        "entry " + entry.index() + " follows entry "
                                + entries.getLast().index());
                known = 0;
            }
            entries.subList((int) Math.max(known, 0), entries.size()).clear(); // spec FM-22
        }
        entries.add(entry);
    }

    private CorruptWalException corruption(Valid record, String reason) {
        return RecordDecoder.corruption(path, record, reason);
    }
}
