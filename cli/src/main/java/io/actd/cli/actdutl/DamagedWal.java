package io.actd.cli.actdutl;

import com.google.common.collect.Range;
import com.google.common.collect.RangeMap;
import com.google.common.collect.TreeRangeMap;
import com.google.common.collect.TreeRangeSet;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.actd.extensions.api.tool.ProgressBar;
import io.actd.persistence.wal.Crc32c;
import io.actd.persistence.wal.RecordFrame;
import io.actd.persistence.wal.WalMetadata;
import io.actd.protocol.wal.EntryType;
import io.actd.protocol.wal.HardStateRecord;
import io.actd.protocol.wal.LogEntry;
import io.actd.protocol.wal.Metadata;
import io.actd.protocol.wal.Record;
import io.actd.protocol.wal.SnapshotMarkRecord;
import io.actd.raft.Entry;
import io.actd.raft.EntryId;
import io.actd.raft.Payload;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The intact entries of a WAL (spec FM-9 to FM-22). Unlike a member, it continues after damage, and also provides the
 * entries before the last snapshot record. It holds one segment in memory.
 */
final class DamagedWal {
    /** The metadata follow the checksum record at the start of each segment. */
    private static final int METADATA_OFFSET = 16;

    private final List<Path> segments;

    /** The term of each entry that is intact and was not overwritten, by its index. */
    private final RangeMap<Long, Long> terms = TreeRangeMap.create();

    private @Nullable WalMetadata owner;
    private EntryId lastEntry = EntryId.ZERO;
    private long currentTerm;
    private long commitIndex;
    private long snapshotIndex;
    private boolean damageAfterLastEntry;
    private boolean endsWithUnusedSpace;

    /** Reads all segments. The directory need not exist. */
    DamagedWal(Path directory) throws IOException {
        this.segments = segments(directory);
        scan("checking the WAL", this::add);
    }

    static List<Path> segments(Path directory) throws IOException {
        return DamagedFiles.list(directory, "[0-9a-f]{16}-[0-9a-f]{16}\\.wal");
    }

    @Nullable
    WalMetadata owner() {
        return owner;
    }

    long currentTerm() {
        return Math.max(currentTerm, lastEntry.term());
    }

    /** Returns an index up to which the store was flushed. */
    long snapshotIndex() {
        return snapshotIndex;
    }

    /** Returns the index of the last entry that is known to have existed, or 0. */
    long lastIndex() {
        return Math.max(lastEntry.index(), commitIndex);
    }

    /** Returns whether entries may have followed {@link #lastIndex}. A crash during a write leaves the same traces. */
    boolean hasDamagedEnd() {
        return damageAfterLastEntry || !endsWithUnusedSpace;
    }

    /** Returns whether the WAL reaches this index, and all later entries are intact. */
    boolean isCompleteAfter(long index) {
        if (lastIndex() <= index) return index > 0 && lastIndex() == index;
        return TreeRangeSet.create(terms.asMapOfRanges().keySet()).encloses(Range.openClosed(index, lastIndex()));
    }

    /**
     * Passes on the intact entries after an index in order, committed or not. An entry that was written twice may be
     * repeated.
     */
    void forEachAfter(long index, Consumer<Entry> entries) throws IOException {
        scan("applying the WAL", record -> {
            if (record instanceof LogEntry entry
                    && entry.getIndex() > index
                    && has(entry.getIndex(), entry.getTerm())) {
                var type = entry.getType() == EntryType.EntryNormal ? Entry.Type.NORMAL : Entry.Type.CONF_CHANGE;
                entries.accept(new Entry(
                        entry.getTerm(),
                        entry.getIndex(),
                        type,
                        Payload.of(entry.getData().toByteArray())));
            }
        });
    }

    private boolean has(long index, long term) {
        return Objects.equals(terms.get(index), term);
    }

    private void add(@Nullable Message record) {
        switch (record) {
            case LogEntry entry -> {
                // A new leader may have overwritten uncommitted entries within the damage.
                if (damageAfterLastEntry && entry.getTerm() != lastEntry.term()) {
                    terms.remove(Range.greaterThan(commitIndex));
                }
                terms.remove(Range.greaterThan(entry.getIndex()));
                terms.putCoalescing(Range.openClosed(entry.getIndex() - 1, entry.getIndex()), entry.getTerm());
                lastEntry = new EntryId(entry.getTerm(), entry.getIndex());
                damageAfterLastEntry = false;
            }
            case HardStateRecord state -> {
                currentTerm = state.getTerm();
                commitIndex = state.getCommit();
            }
            case SnapshotMarkRecord snapshot -> {
                snapshotIndex = snapshot.getIndex();
                if (snapshotIndex > commitIndex && !has(snapshotIndex, snapshot.getTerm())) { // §7
                    terms.remove(Range.greaterThan(commitIndex));
                    lastEntry = new EntryId(snapshot.getTerm(), snapshotIndex);
                }
            }
            case Metadata metadata -> owner = new WalMetadata(metadata.getNodeID(), metadata.getClusterID());
            case null, default -> damageAfterLastEntry = true;
        }
    }

    /** @param records receives null in place of damage */
    private void scan(String label, Consumer<@Nullable Message> records) throws IOException {
        long totalBytes =
                segments.stream().mapToLong(path -> path.toFile().length()).sum();
        try (var progress = new ProgressBar(label, totalBytes)) {
            for (var path : segments) scan(DamagedFiles.read(path), records, progress);
        }
    }

    /**
     * Uses only the first and the last chain of a segment, because one in between could be a part of a client's value.
     */
    private void scan(byte[] content, Consumer<@Nullable Message> records, ProgressBar progress) {
        int used = content.length;
        while (used > 0 && content[used - 1] == 0) used--;
        int end = readChain(content, 0, records, progress::add);
        int lastChain = 0;
        for (int at = end; at < used; ) {
            int chainEnd = readChain(content, at, record -> {}, bytes -> {});
            if (chainEnd > at) lastChain = at;
            at = Math.max(chainEnd, at + RecordFrame.WORD_BYTES);
        }
        if (lastChain > 0) {
            records.accept(null);
            end = readChain(content, lastChain, records, progress::add);
        }
        if (end < used || end == 0) records.accept(null);
        endsWithUnusedSpace = end < content.length;
    }

    /**
     * Passes on the records that continue the checksum of the one at {@code start}. Returns their end, or {@code start}
     * if there are none.
     */
    private static int readChain(
            byte[] content, int start, Consumer<@Nullable Message> records, LongConsumer progress) {
        var segment = ByteBuffer.wrap(content).order(ByteOrder.LITTLE_ENDIAN);
        var crc = new Crc32c();
        int end = start;
        for (int at = start; at + RecordFrame.WORD_BYTES <= content.length; ) {
            int length = segment.getInt(at);
            int from = at + RecordFrame.WORD_BYTES;
            if (length <= 0 || length > content.length - from || segment.getLong(at) != RecordFrame.word(length)) break;
            int next = from + length + RecordFrame.padding(length);
            try {
                var record = Record.parser().parseFrom(content, from, length);
                if (at == start) {
                    crc.startFrom(record.getCrc());
                } else {
                    crc.update(
                            record.getData().toByteArray(), 0, record.getData().size());
                    if (crc.value() != record.getCrc()) break;
                    records.accept(decode(record, at));
                    progress.accept(next - at);
                    end = next;
                }
            } catch (InvalidProtocolBufferException damaged) {
                break;
            }
            at = next;
        }
        return end;
    }

    /** The checksum does not cover the type, so this returns null if the data do not fit it. */
    private static @Nullable Message decode(Record record, int offset) throws InvalidProtocolBufferException {
        if (offset == METADATA_OFFSET) return Metadata.parseFrom(record.getData());
        Message message =
                switch ((int) record.getType()) {
                    case RecordFrame.ENTRY -> LogEntry.parseFrom(record.getData());
                    case RecordFrame.STATE -> HardStateRecord.parseFrom(record.getData());
                    case RecordFrame.SNAPSHOT -> SnapshotMarkRecord.parseFrom(record.getData());
                    default -> null;
                };
        if (message instanceof LogEntry entry && entry.getType() != EntryType.EntryNormal && !entry.hasData()) {
            return null;
        }
        if (message instanceof HardStateRecord state && state.getTerm() == 0) return null;
        return message != null && message.getUnknownFields().asMap().isEmpty() ? message : null;
    }
}
