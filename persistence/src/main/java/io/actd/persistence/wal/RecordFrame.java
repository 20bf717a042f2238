package io.actd.persistence.wal;

/** The record types and the layout of a record's frame (spec FM-9, FM-11). */
public final class RecordFrame {
    public static final int METADATA = 1;
    public static final int ENTRY = 2;
    public static final int STATE = 3;
    public static final int CRC = 4;
    public static final int SNAPSHOT = 5;

    /** Bytes of the length word in front of each record. */
    public static final int WORD_BYTES = 8;

    private RecordFrame() {}

    /** Returns the length word of a record of {@code length} protobuf bytes. */
    public static long word(int length) {
        long padding = padding(length);
        return padding == 0 ? length : (0x80L | padding) << 56 | length;
    }

    /** Returns the number of zero bytes after a record, which align the next length word to 8 bytes. */
    public static int padding(long length) {
        return (int) (-length & 7);
    }
}
