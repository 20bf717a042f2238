package io.actd.persistence.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/**
 * Reads the records of one segment in order, and validates everything that is independent of their meaning: framing,
 * structure and the checksum chain (spec FM-9 to FM-14).
 *
 * <p>Any single bit flip in or between records is detected. In the last segment, reading stops at a record that a crash
 * may have torn (spec FM-33), as decided by {@link TornWriteDetector}. Any other error throws
 * {@link CorruptWalException}.
 */
final class SegmentReader {
    /** The result of reading at the current position. */
    sealed interface ReadResult {
        /** Returns the position in the segment at which the read began. */
        long offset();

        /**
         * A valid record.
         *
         * @param data only valid until the next record is read; empty if there is no data field
         */
        record Valid(long offset, int type, ByteBuffer data) implements ReadResult {}

        /** There are no more records. */
        record End(long offset) implements ReadResult {}

        /** A crash tore the record at this offset. */
        record Torn(long offset, String reason) implements ReadResult {}
    }

    private static final long LENGTH_MASK = 0x00FF_FFFF_FFFF_FFFFL;

    private final Path path;
    private final FileWindow file;
    private final Crc32c crc;
    private final boolean firstSegment;
    private final boolean lastSegment;
    private final RecordParser parser = new RecordParser();
    private long offset;
    private long restoredWordAt = -1;
    private long restoredWord;

    /**
     * Reads a segment from its start.
     *
     * @param crc the WAL's checksum so far, carried from segment to segment
     * @param firstSegment true for the oldest remaining segment, whose header seeds the checksum
     */
    SegmentReader(Segment segment, Crc32c crc, boolean firstSegment, boolean lastSegment) throws IOException {
        this(segment.path(), new FileWindow(segment, segment.file().size()), crc, firstSegment, lastSegment);
    }

    /**
     * Reads a segment from the middle.
     *
     * @param sizeBytes where to stop, because the WAL may be written concurrently after it
     * @param offset the start of a record
     * @param crc the WAL's checksum up to {@code offset}
     */
    SegmentReader(Segment segment, long sizeBytes, long offset, Crc32c crc, boolean firstSegment) {
        this(segment.path(), new FileWindow(segment, sizeBytes), crc, firstSegment, false);
        this.offset = offset;
    }

    private SegmentReader(Path path, FileWindow file, Crc32c crc, boolean firstSegment, boolean lastSegment) {
        this.path = path;
        this.file = file;
        this.crc = crc;
        this.firstSegment = firstSegment;
        this.lastSegment = lastSegment;
    }

    ReadResult next() throws IOException {
        long left = file.size - offset;
        if (left == 0) return new ReadResult.End(offset);
        if (left < RecordFrame.WORD_BYTES) return tornOrCorrupt(true, "the file ends inside the length word");
        long word = offset == restoredWordAt ? restoredWord : wordAt(offset);
        if (word == 0) return end();
        long length = word & LENGTH_MASK;
        int padding = RecordFrame.padding(length);
        // A crash never tears the word itself.
        if (!isWellFormed(word)) throw corruption("length word " + Long.toHexString(word) + " is malformed");
        left -= RecordFrame.WORD_BYTES;
        return length + padding > left ? beyondEnd(length, left) : record((int) length, padding);
    }

    /** Returns true if there are only zeros from this offset to the end of the file. */
    boolean isZeroFrom(long from) throws IOException {
        return file.isZero(from, file.size);
    }

    private ReadResult record(int length, int padding) throws IOException {
        long start = start();
        int at = file.load(start, length + padding);
        var bytes = file.bytes();
        if (!parser.parse(bytes, at, length, length)) {
            return tornOrCorrupt(
                    TornWriteDetector.isSectorLost(file, start, start + parser.inspectedBytes()), parser.problem());
        }
        if (parser.type() == RecordFrame.CRC) {
            checkChain();
        } else if (!checksumMatches(bytes, at)) {
            return tornOrCorrupt(isChecksumTorn(parser.crc(), bytes, at), "checksum mismatch");
        }
        for (int i = at + length; i < at + length + padding; i++) {
            if (bytes[i] != 0) throw corruption("padding is not zero");
        }
        var data = ByteBuffer.wrap(bytes, at + parser.dataFrom(), Math.max(parser.dataLength(), 0));
        var valid = new ReadResult.Valid(offset, parser.type(), data);
        offset = start + length + padding;
        return valid;
    }

    private void checkChain() {
        if (parser.dataLength() >= 0) throw corruption("checksum record has data");
        if (firstSegment && offset == 0) crc.startFrom(parser.crc());
        else if (parser.crc() != crc.value()) throw corruption("checksum of the segments before does not match");
    }

    /** Returns whether the record's checksum matches. The rolling checksum advances only if it does. */
    private boolean checksumMatches(byte[] bytes, int at) {
        int before = crc.value();
        crc.update(bytes, at + parser.dataFrom(), Math.max(parser.dataLength(), 0));
        if (crc.value() == parser.crc()) return true;
        crc.startFrom(before);
        return false;
    }

    /** Returns true if a lost sector, and not a bit flip, explains the checksum mismatch. */
    private boolean isChecksumTorn(int stored, byte[] bytes, int at) throws IOException {
        int length = Math.max(parser.dataLength(), 0);
        int before = crc.value();
        crc.update(bytes, at + parser.dataFrom(), length);
        int computed = crc.value();
        crc.startFrom(before);
        long dataStart = start() + parser.dataFrom();
        if (!TornWriteDetector.isSectorLost(file, start(), dataStart + length)) return false;
        var flipped = Crc32c.flippedByte(stored, computed, length);
        if (flipped.isEmpty()) return true;
        long sector = TornWriteDetector.sectorOf(dataStart + flipped.getAsInt());
        return flipped.getAsInt() < length
                && TornWriteDetector.isSectorLost(file, Math.max(sector, start()), sector + 1);
    }

    /**
     * Handles a record that extends past the end of the file: either a crash kept the file from growing, or the length
     * is corrupt.
     */
    private ReadResult beyondEnd(long length, long left) throws IOException {
        long start = start();
        int front = (int) Math.min(left, RecordParser.MAX_HEADER_BYTES);
        int at = file.load(start, front);
        boolean tearable = parser.parse(file.bytes(), at, front, length)
                || TornWriteDetector.isSectorLost(file, start, start + parser.inspectedBytes());
        return tornOrCorrupt(tearable, "record of " + length + " bytes goes beyond the end of the file");
    }

    /**
     * Handles a zero length word: nothing was written from here on, or its sector was lost (spec FM-10). In both cases
     * the rest of the sector is zero too; otherwise the word is corrupt.
     */
    private ReadResult end() throws IOException {
        long sectorEnd = TornWriteDetector.nextSector(offset);
        if (!file.isZero(start(), sectorEnd)) throw corruption("length word is zero, but data follows");
        int length = start() == sectorEnd ? recordWithoutPadding(sectorEnd) : 0;
        return length == 0
                ? new ReadResult.End(offset)
                : tornOrCorrupt(!isFollowedByLaterBatch(length), "length word is zero, but a record follows");
    }

    /**
     * Returns the length of a valid record here whose length word a single bit flip could have zeroed, or 0 if there is
     * none.
     */
    private int recordWithoutPadding(long start) throws IOException {
        int front = (int) Math.min(RecordParser.MAX_HEADER_BYTES, file.size - start);
        int at = file.load(start, front);
        int length = parser.lengthFromHeader(file.bytes(), at, front);
        if (Integer.bitCount(length) != 1 || length % 8 != 0 || length > file.size - start) return 0;
        at = file.load(start, length);
        if (!parser.parse(file.bytes(), at, length, length) || parser.dataLength() < 0) return 0;
        int before = crc.value();
        boolean fits = checksumMatches(file.bytes(), at);
        crc.startFrom(before);
        return fits ? length : 0;
    }

    /**
     * A zero word at the very end of a sector, followed by its intact record, is either the lost sector of a torn batch
     * or a bit flip. A batch is written only after the previous one is durable, so if a later batch follows, the write
     * was not torn. A batch's entries end with a hard state, so any record after that, or after a snapshot record,
     * belongs to a later batch. (Hard states before the entries may be unsynced commit indexes.)
     */
    private boolean isFollowedByLaterBatch(int length) throws IOException {
        var crcFromHere = new Crc32c();
        crcFromHere.startFrom(crc.value());
        var ahead = new SegmentReader(path, file, crcFromHere, firstSegment, lastSegment);
        ahead.offset = offset;
        ahead.restoredWordAt = offset;
        ahead.restoredWord = length;
        boolean entrySeen = false;
        boolean batchEnded = false;
        try {
            while (ahead.next() instanceof ReadResult.Valid record) {
                if (batchEnded && record.type() != RecordFrame.SNAPSHOT) return true;
                entrySeen |= record.type() == RecordFrame.ENTRY;
                batchEnded |=
                        record.type() == RecordFrame.SNAPSHOT || (entrySeen && record.type() == RecordFrame.STATE);
            }
        } catch (CorruptWalException unclear) {
            return true;
        }
        return false;
    }

    /**
     * Checks that a crash can explain the data after the last valid record. A batch with entries is durable before the
     * next one is written, and its hard state follows its entries. So if an entry, a hard state and another entry
     * follow, the gap was once durable.
     */
    void requireOnlyOneBatchFollows() throws IOException {
        if (file.size - offset < RecordFrame.WORD_BYTES) return;
        boolean entrySeen = false;
        boolean batchEnded = false;
        // The payloads of records are skipped, because a client's value may look like records.
        for (long at = afterRecord(offset); at + RecordFrame.WORD_BYTES <= file.size; ) {
            int type = typeAt(at);
            if (batchEnded && type == RecordFrame.ENTRY) {
                throw corruption("a later batch follows at byte " + at + ", so this is not a torn write");
            }
            entrySeen |= type == RecordFrame.ENTRY;
            batchEnded |= entrySeen && type == RecordFrame.STATE;
            at = type == 0 ? at + RecordFrame.WORD_BYTES : afterRecord(at);
        }
    }

    /** Returns the type of the record with a well-formed envelope at this position, or 0 if there is none. */
    private int typeAt(long position) throws IOException {
        long word = wordAt(position);
        long length = word & LENGTH_MASK;
        if (length == 0 || !isWellFormed(word) || afterRecord(position) > file.size) return 0;
        int front = (int) Math.min(length, RecordParser.MAX_HEADER_BYTES);
        int at = file.load(position + RecordFrame.WORD_BYTES, front);
        return parser.parse(file.bytes(), at, front, length) ? parser.type() : 0;
    }

    private long afterRecord(long position) throws IOException {
        long length = wordAt(position) & LENGTH_MASK;
        return position + RecordFrame.WORD_BYTES + length + RecordFrame.padding(length);
    }

    private long wordAt(long position) throws IOException {
        int at = file.load(position, RecordFrame.WORD_BYTES);
        return ByteBuffer.wrap(file.bytes()).order(ByteOrder.LITTLE_ENDIAN).getLong(at);
    }

    /** The length determines the top byte of its word (spec FM-9). */
    private static boolean isWellFormed(long word) {
        int padding = RecordFrame.padding(word & LENGTH_MASK);
        return word >>> 56 == (padding == 0 ? 0 : 0x80 | padding);
    }

    private long start() {
        return offset + RecordFrame.WORD_BYTES;
    }

    private ReadResult tornOrCorrupt(boolean tearable, String reason) {
        if (!tearable || !lastSegment) throw corruption(reason);
        return new ReadResult.Torn(offset, reason);
    }

    private CorruptWalException corruption(String reason) {
        return new CorruptWalException(path, offset, reason);
    }
}
