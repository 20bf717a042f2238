package io.actd.persistence.wal;

import io.actd.persistence.wal.SegmentReader.Found.Good;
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
    public record Found(EntryId previous, List<Entry> entries) {
        static final Found NOTHING = new Found(EntryId.ZERO, List.of());
    }

    /** Where a record begins, with the checksum of the log before it. */
    private record Place(long segment, long offset, int crc) {}

    /** How many positions of readers are remembered: more than there are members. */
    private static final int MOST_PLACES = 16;

    private final Wal wal;
    private final Map<Long, Place> places = new LinkedHashMap<>();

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
    public Found read(long from, long to, int maxBytes) throws IOException {
        var extent = wal.extent();
        var place = places.remove(from - 1);
        if (place == null) place = startOf(extent, from - 1);
        if (place == null) return Found.NOTHING;
        var scan = new Scan(from, to, maxBytes);
        var crc = new Crc32c();
        for (var segment : extent.segments()) {
            long sequence = segment.name().sequence();
            if (sequence < place.segment()) continue;
            boolean first = sequence == place.segment();
            if (first) crc.startFrom(place.crc());
            long size = sequence == extent.segments().getLast().name().sequence()
                    ? extent.endBytes()
                    : segment.file().size();
            var reader = new SegmentReader(segment, size, first ? place.offset() : 0, crc, first);
            if (scan.endsIn(segment, reader, crc)) break;
        }
        return remember(scan);
    }

    private Found remember(Scan scan) {
        if (scan.entries.isEmpty()) return Found.NOTHING;
        if (places.size() >= MOST_PLACES)
            places.remove(places.keySet().iterator().next());
        places.put(scan.entries.getLast().index(), scan.places.getLast());
        return new Found(scan.ids.getFirst(), List.copyOf(scan.entries));
    }

    /** The beginning of the last segment that began before that entry was last written. */
    private static @Nullable Place startOf(Wal.Extent extent, long index) {
        Place start = null;
        for (var segment : extent.segments()) {
            if (segment.name().firstIndex() <= index)
                start = new Place(segment.name().sequence(), 0, 0);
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

        private final ArrayList<Place> places = new ArrayList<>();

        /** Bytes of {@link #entries}. */
        private long bytes;

        private Scan(long from, long to, int maxBytes) {
            this.from = from;
            this.to = to;
            this.maxBytes = maxBytes;
        }

        /** Reads the segment; true if nothing behind it is needed. */
        boolean endsIn(Segment segment, SegmentReader reader, Crc32c crc) throws IOException {
            int before = crc.value();
            while (reader.next() instanceof Good record) {
                switch (record.type()) {
                    case RecordFrame.ENTRY -> {
                        var entry = RecordDecoder.entry(segment.path(), record);
                        if (ids.isEmpty() && entry.index() >= from) return true; // a received store took their place
                        add(entry, new Place(segment.name().sequence(), record.offset(), before));
                    }
                    case RecordFrame.MARK ->
                        mark(RecordDecoder.mark(segment.path(), record).id());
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

        private void add(Entry entry, Place place) {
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
                places.add(place);
                bytes += entry.sizeBytes();
            }
        }

        private void dropReplaced() {
            while (!entries.isEmpty() && !has(entries.getLast().id())) {
                bytes -= entries.removeLast().sizeBytes();
                places.removeLast();
            }
        }

        private boolean has(EntryId id) {
            int at = (int) (id.index() - (from - 1));
            return at < ids.size() && ids.get(at).equals(id);
        }

        /** §7: if the log does not have what a mark speaks of, a store of the leader was installed, and all before is void. */
        private void mark(EntryId mark) {
            if (mark.index() < from - 1 || has(mark)) return;
            ids.clear();
            dropReplaced();
            if (mark.index() == from - 1) ids.add(mark);
        }

        /** True if nothing can be added, unless some of it is replaced. */
        private boolean isComplete() {
            return !entries.isEmpty() && (entries.getLast().index() == to || ids.size() > entries.size() + 1);
        }
    }
}
