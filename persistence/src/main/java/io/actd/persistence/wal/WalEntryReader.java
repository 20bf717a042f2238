package io.actd.persistence.wal;

import io.actd.persistence.wal.SegmentReader.ReadResult.Valid;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads committed entries back from an open WAL while it is being written. Not thread-safe. It blocks, and must not run
 * on the WAL's thread.
 *
 * <p>An entry is valid only if no later record overwrites it. That is certain once a later hard state commits it, or at
 * the end of the WAL, because callers request only committed entries.
 */
public final class WalEntryReader {
    /**
     * Consecutive entries that follow {@code previous}.
     *
     * @param entries empty if the WAL no longer has the requested entries
     */
    public record Result(EntryId previous, List<Entry> entries) {
        static final Result EMPTY = new Result(EntryId.ZERO, List.of());
    }

    /** The start of a record, with the WAL's checksum before it. */
    private record Position(long segment, long offset, int crc) {}

    /** The number of read positions to cache, which is more than there are members. */
    private static final int MAX_CACHED_POSITIONS = 16;

    private final Wal wal;
    private final Map<Long, Position> positions = new LinkedHashMap<>();

    /** Creates a reader that shares the WAL's open files and needs no closing. */
    public WalEntryReader(Wal wal) {
        this.wal = wal;
    }

    /**
     * Reads the entries {@code from..to}, or as many as fit into {@code maxBytes}, but at least one.
     *
     * @param to must be committed and durable on this member
     * @throws IOException if the disk fails, or the WAL releases the segment meanwhile
     * @throws CorruptWalException if a record is corrupt
     */
    public Result read(long from, long to, int maxBytes) throws IOException {
        var extent = wal.extent();
        var position = positions.remove(from - 1);
        if (position == null
                || position.segment() < extent.segments().getFirst().name().sequence()) {
            position = startOf(extent, from - 1);
        }
        if (position == null) return Result.EMPTY;
        var scan = new Scan(from, to, maxBytes);
        var crc = new Crc32c();
        for (var segment : extent.segments()) {
            long sequence = segment.name().sequence();
            if (sequence < position.segment()) continue;
            boolean first = sequence == position.segment();
            if (first) crc.startFrom(position.crc());
            long size = sequence == extent.segments().getLast().name().sequence()
                    ? extent.endBytes()
                    : segment.file().size();
            var reader = new SegmentReader(segment, size, first ? position.offset() : 0, crc, first);
            if (scan.scanSegment(segment, reader, crc)) break;
        }
        return remember(scan);
    }

    private Result remember(Scan scan) {
        if (scan.entries.isEmpty()) return Result.EMPTY;
        if (positions.size() >= MAX_CACHED_POSITIONS) {
            positions.remove(positions.keySet().iterator().next());
        }
        positions.put(scan.entries.getLast().index(), scan.positions.getLast());
        return new Result(scan.ids.getFirst(), List.copyOf(scan.entries));
    }

    /** Returns the start of the last segment that was created before this entry was last written. */
    private static @Nullable Position startOf(Wal.Extent extent, long index) {
        Position start = null;
        for (var segment : extent.segments()) {
            if (segment.name().firstIndex() <= index) {
                start = new Position(segment.name().sequence(), 0, 0);
            }
        }
        return start;
    }

    /** The entries read so far. */
    private static final class Scan {
        private final long from;
        private final long to;
        private final int maxBytes;

        /** The ids of the entry before {@code from} and of all later ones, as of this point in the WAL. */
        private final ArrayList<EntryId> ids = new ArrayList<>();

        /** A prefix of the requested entries; their positions are in the next list. */
        private final ArrayList<Entry> entries = new ArrayList<>();

        private final ArrayList<Position> positions = new ArrayList<>();

        /** Bytes of {@link #entries}. */
        private long bytes;

        private Scan(long from, long to, int maxBytes) {
            this.from = from;
            this.to = to;
            this.maxBytes = maxBytes;
        }

        /** Returns true if no later segment needs to be read. */
        boolean scanSegment(Segment segment, SegmentReader reader, Crc32c crc) throws IOException {
            int before = crc.value();
            while (reader.next() instanceof Valid record) {
                switch (record.type()) {
                    case RecordFrame.ENTRY -> {
                        var entry = RecordDecoder.entry(segment.path(), record);
                        if (ids.isEmpty() && entry.index() >= from) {
                            return true; // a received snapshot has replaced them
                        }
                        add(entry, new Position(segment.name().sequence(), record.offset(), before));
                    }
                    case RecordFrame.SNAPSHOT ->
                        onSnapshot(
                                RecordDecoder.snapshot(segment.path(), record).id());
                    case RecordFrame.STATE -> {
                        long committed =
                                RecordDecoder.state(segment.path(), record).commitIndex();
                        if (isComplete() && committed >= entries.getLast().index()) return true;
                    }
                    default -> {}
                }
                before = crc.value();
            }
            return false;
        }

        private void add(Entry entry, Position position) {
            long known = entry.index() - (from - 1);
            if (known < 0) {
                ids.clear();
            } else if (known <= ids.size()) {
                ids.subList((int) known, ids.size()).clear();
                ids.add(entry.id());
            }
            dropReplaced();
            boolean fits = entries.isEmpty() || bytes + entry.sizeBytes() <= maxBytes;
            if (known == entries.size() + 1 && entry.index() <= to && fits) {
                entries.add(entry);
                positions.add(position);
                bytes += entry.sizeBytes();
            }
        }

        private void dropReplaced() {
            while (!entries.isEmpty() && !has(entries.getLast().id())) {
                bytes -= entries.removeLast().sizeBytes();
                positions.removeLast();
            }
        }

        private boolean has(EntryId id) {
            int at = (int) (id.index() - (from - 1));
            return at < ids.size() && ids.get(at).equals(id);
        }

        /**
         * §7: if the WAL lacks the snapshot's last entry, the snapshot came from the leader and discards all earlier
         * entries.
         */
        private void onSnapshot(EntryId snapshotId) {
            if (snapshotId.index() < from - 1 || has(snapshotId)) return;
            ids.clear();
            dropReplaced();
            if (snapshotId.index() == from - 1) ids.add(snapshotId);
        }

        /** Returns true if nothing more can be added, unless an entry is overwritten. */
        private boolean isComplete() {
            return !entries.isEmpty() && (entries.getLast().index() == to || ids.size() > entries.size() + 1);
        }
    }
}
