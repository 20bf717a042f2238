package io.actd.backend;

import com.google.protobuf.CodedInputStream;
import io.actd.environment.Disk;
import io.actd.environment.Disk.DiskFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads all rows of a LevelDB straight from its tables, several times as fast as leveldbjni's iterator, and without mapping them into
 * memory. It sees no rows of LevelDB's log, so it only suits a database that was just opened. Format: {@code doc/table_format.md} of
 * LevelDB. One thread.
 */
final class TableScan implements Closeable {
    private static final Pattern LEVEL = Pattern.compile("(?md)^--- level \\d+ ---$");
    private static final Pattern TABLE = Pattern.compile("(?md)^ (\\d+):(\\d+)\\['"); // number and size
    private static final int FOOTER_BYTES = SortedFill.FOOTER_BYTES;
    /** Behind each block: its kind of compression, and its checksum. */
    private static final int TRAILER_BYTES = 5;

    private static final int READ_BYTES = 128 << 10;

    /** Takes a row as it is stored; false ends the scan. */
    interface Rows {
        boolean take(byte[] key, byte[] value);
    }

    private final Disk disk;
    private final Path directory;
    private final List<Run> runs = new ArrayList<>();

    /** @param tables LevelDB's property {@code leveldb.sstables} */
    TableScan(Disk disk, Path directory, String tables) {
        this.disk = disk;
        this.directory = directory;
        var levels = LEVEL.splitAsStream(tables)
                .skip(1)
                .map(level -> TABLE.matcher(level).results().toList())
                .toList();
        for (var table : levels.getFirst()) runs.add(new Run(List.of(table))); // the tables of level 0 may overlap
        for (var level : levels.subList(1, levels.size())) runs.add(new Run(level));
    }

    /**
     * Tells the rows in ascending order.
     *
     * @throws java.nio.file.NoSuchFileException if LevelDB has merged a table meanwhile; all rows before were right
     * @throws IOException if a table is damaged
     */
    void tell(Rows rows) throws IOException {
        for (var run : runs) run.next();
        runs.removeIf(run -> run.ended);
        while (!runs.isEmpty() && tellNext(rows)) {}
    }

    private boolean tellNext(Rows rows) throws IOException {
        var newest = runs.getFirst().block;
        for (int i = 1; i < runs.size(); i++) {
            if (runs.get(i).block.isBefore(newest)) newest = runs.get(i).block;
        }
        var key = Arrays.copyOf(newest.key, newest.keyEnd);
        var value = newest.isRemoval() ? null : newest.value();
        for (int i = runs.size() - 1; i >= 0; i--) {
            var run = runs.get(i);
            while (!run.ended && Arrays.equals(run.block.key, 0, run.block.keyEnd, key, 0, key.length)) run.next();
            if (run.ended) runs.remove(i);
        }
        return value == null || rows.take(key, value);
    }

    @Override
    public void close() throws IOException {
        for (var run : runs) run.closeTable();
    }

    /** Tables that follow each other without overlapping. */
    private final class Run {
        private final Iterator<MatchResult> tables;
        private Path path = directory;
        private @Nullable DiskFile file;
        private ByteBuffer window = ByteBuffer.allocate(0);
        private long windowStart;
        private Block index = new Block(window.array(), 0, 0);
        Block block = index;
        boolean ended;

        Run(List<MatchResult> tables) {
            this.tables = tables.iterator();
        }

        void next() throws IOException {
            while (!ended && !block.next()) {
                if (index.next()) block = blockAt(CodedInputStream.newInstance(index.value()));
                else nextTable();
            }
        }

        private void nextTable() throws IOException {
            closeTable();
            ended = !tables.hasNext();
            if (ended) return;
            var table = tables.next();
            path = directory.resolve(SortedFill.tableName(Long.parseLong(table.group(1))));
            file = disk.openReadOnly(path);
            window.limit(0);
            int at = read(Long.parseLong(table.group(2)) - FOOTER_BYTES, FOOTER_BYTES);
            if (window.getLong(at + FOOTER_BYTES - Long.BYTES) != SortedFill.MAGIC) throw damaged("its end is wrong");
            var footer = CodedInputStream.newInstance(window.array(), at, FOOTER_BYTES);
            footer.readUInt64(); // place and size of the filters
            footer.readUInt64();
            index = blockAt(footer);
            window = ByteBuffer.allocate(0); // the index keeps the present one
        }

        private Block blockAt(CodedInputStream handle) throws IOException {
            long position = handle.readUInt64();
            int size = handle.readUInt32();
            if (size < Integer.BYTES) throw damaged("a block is too short");
            int start = read(position, size + TRAILER_BYTES);
            int end = start + size;
            var crc = new CRC32C();
            crc.update(window.array(), start, size + 1);
            if (window.get(end) != 0 || window.getInt(end + 1) != LevelDbLogs.masked(crc))
                throw damaged("a block has a wrong checksum");
            int wholeKeys = window.getInt(end - Integer.BYTES);
            return new Block(window.array(), start, end - Integer.BYTES * (1 + wholeKeys));
        }

        /** Brings these bytes of the table into the window, and returns their place there. */
        private int read(long position, int size) throws IOException {
            if (position < 0 || size < 0) throw damaged("a block is missing");
            if (position < windowStart || position - windowStart > window.limit() - size) {
                var table = Objects.requireNonNull(file);
                if (position > table.size() - size) throw damaged("a block is missing");
                if (size > window.capacity())
                    window = ByteBuffer.allocate(Math.max(size, READ_BYTES)).order(ByteOrder.LITTLE_ENDIAN);
                windowStart = position;
                window.clear();
                while (window.position() < size) {
                    if (table.read(window, position + window.position()) < 0) throw damaged("a block is missing");
                }
                window.flip();
            }
            return (int) (position - windowStart);
        }

        private IOException damaged(String how) {
            return LevelDbLogs.damaged(path + " is damaged: " + how);
        }

        void closeTable() throws IOException {
            if (file != null) file.close();
            file = null;
        }
    }

    /** Walks over the rows that a {@link TableBlock} describes. */
    private static final class Block {
        private final byte[] bytes;
        private final int end;
        private int at;
        private int valueStart;

        /** Behind {@link #keyEnd} follow a byte for the type and seven for the sequence number, the lowest first. */
        byte[] key = new byte[32];

        int keyEnd;

        Block(byte[] bytes, int start, int end) {
            this.bytes = bytes;
            this.at = start;
            this.end = end;
        }

        boolean next() {
            if (at >= end) return false;
            int shared = varint();
            int own = varint();
            int valueBytes = varint();
            if (shared + own > key.length) key = Arrays.copyOf(key, shared + own);
            System.arraycopy(bytes, at, key, shared, own);
            keyEnd = shared + own - Long.BYTES;
            valueStart = at + own;
            at = valueStart + valueBytes;
            return true;
        }

        private int varint() {
            int number = 0;
            for (int shift = 0; ; shift += 7) {
                number |= (bytes[at] & 0x7f) << shift;
                if (bytes[at++] >= 0) return number;
            }
        }

        byte[] value() {
            return Arrays.copyOfRange(bytes, valueStart, at);
        }

        boolean isRemoval() {
            return key[keyEnd] == 0;
        }

        /** Of two rows with the same key, the newer comes first. */
        boolean isBefore(Block other) {
            int order = Arrays.compareUnsigned(key, 0, keyEnd, other.key, 0, other.keyEnd);
            return order != 0 ? order < 0 : sequence() > other.sequence();
        }

        private long sequence() {
            return Long.reverseBytes(ByteBuffer.wrap(key).getLong(keyEnd)) >>> Byte.SIZE;
        }
    }
}
