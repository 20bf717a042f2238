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
 * Reads committed entries back from an open log while it is written. For one thread at a time, which blocks, and must not be the
 * thread of the log.
 *
 * <p>An entry counts only if no later record replaces it. That is known once a later hard state says that it is committed, or at
 * the end of the log: the reader is only asked for what is committed already.
 */
public final class WalEntryReader {
    /**
     * Entries behind {@code previous}, without gap.
     *
     * @param entries empty if the log no longer has the entries asked for
     */
    public record Result(EntryId previous, List<Entry> entries) {
        static final Result EMPTY = new Result(EntryId.ZERO, List.of());
    }

    /** Where a record begins, with the checksum of the log before it. */
    private record Position(long segment, long offset, int crc) {}

    /** How many positions of readers are remembered: more than there are members. */
    private static final int MAX_CACHED_POSITIONS = 16;

    private final Wal wal;
    private final Map<Long, Position> positions = new LinkedHashMap<>();

    public WalEntryReader(Wal wal) {
        this.wal = wal;
    }

    /**
     * Reads entries {@code from..to}, or as many of them as have {@code maxBytes}, but at least one.
     *
     * @param to committed, and durable here
     * @throws IOException if the disk fails, or the log lets go of the segment meanwhile
     * @throws CorruptWalException if a record is not what was written
     */
    public Result read(long from, long to, int maxBytes) throws IOException {
        var extent = wal.extent();
        var position = positions.remove(from - 1);
        if (position == null) position = startOf(extent, from - 1);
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
        if (positions.size() >= MAX_CACHED_POSITIONS)
            positions.remove(positions.keySet().iterator().next());
        positions.put(scan.entries.getLast().index(), scan.positions.getLast());
        return new Result(scan.ids.getFirst(), List.copyOf(scan.entries));
    }

    /** The beginning of the last segment that began before that entry was last written. */
    private static @Nullable Position startOf(Wal.Extent extent, long index) {
        Position start = null;
        for (var segment : extent.segments()) {
            if (segment.name().firstIndex() <= index)
                start = new Position(segment.name().sequence(), 0, 0);
        }
        return start;
    }

    /** The entries read so far. */
    private static final class Scan {
        private final long from;
        private final long to;
        private final int maxBytes;

        /** Ids of the entry before the first one wanted and of all behind it, as the log had them at this point. */
        private final ArrayList<EntryId> ids = new ArrayList<>();

        /** The first of those wanted, with their places. */
        private final ArrayList<Entry> entries = new ArrayList<>();

        private final ArrayList<Position> positions = new ArrayList<>();

        /** Bytes of {@link #entries}. */
        private long bytes;

        private Scan(long from, long to, int maxBytes) {
            this.from = from;
            this.to = to;
            this.maxBytes = maxBytes;
        }

        /** Reads the segment; true if nothing behind it is needed. */
        boolean scanSegment(Segment segment, SegmentReader reader, Crc32c crc) throws IOException {
            int before = crc.value();
            while (reader.next() instanceof Valid record) {
                switch (record.type()) {
                    case RecordFrame.ENTRY -> {
                        var entry = RecordDecoder.entry(segment.path(), record);
                        if (ids.isEmpty() && entry.index() >= from) return true; // a received store took their place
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

        /** §7: if the log does not have what a mark speaks of, a store of the leader was installed, and all before is void. */
        private void onSnapshot(EntryId onSnapshot) {
            if (onSnapshot.index() < from - 1 || has(onSnapshot)) return;
            ids.clear();
            dropReplaced();
            if (onSnapshot.index() == from - 1) ids.add(onSnapshot);
        }

        /** True if nothing can be added, unless some of it is replaced. */
        private boolean isComplete() {
            return !entries.isEmpty() && (entries.getLast().index() == to || ids.size() > entries.size() + 1);
        }
    }
}
