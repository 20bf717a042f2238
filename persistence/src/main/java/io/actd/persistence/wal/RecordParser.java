package io.actd.persistence.wal;

/**
 * Parses the protobuf envelope of a record: {@code type#1, crc#2, data#3}, where absent numbers are 0 (spec FM-3,
 * FM-11). Unlike protobuf, it treats an unknown field as corruption. The fields hold the result of the last call.
 */
final class RecordParser {
    /** The maximum size of an envelope before its data. */
    static final int MAX_HEADER_BYTES = 32;

    private static final int MAX_VARINT_BYTES = 10;

    private int type;
    private int crc;
    private int dataFrom;
    private long dataLength;
    private int inspectedBytes;
    private long varint;
    private String problem = "";

    /**
     * Parses an envelope that may be truncated.
     *
     * @param at its offset in {@code bytes}
     * @param available the number of bytes present
     * @param length the number of bytes expected
     * @return false if it is invalid; {@link #problem} then has the reason
     */
    boolean parse(byte[] bytes, int at, int available, long length) {
        if (!fields(bytes, at, available, length)) return false;
        if (type < 0) return fail("record type is negative");
        return true;
    }

    /** Returns the envelope's length as implied by its data field, or 0 if that is unknown. */
    int lengthFromHeader(byte[] bytes, int at, int available) {
        fields(bytes, at, available, Long.MAX_VALUE);
        return dataLength < 0 || dataFrom + dataLength > Integer.MAX_VALUE ? 0 : (int) (dataFrom + dataLength);
    }

    private boolean fields(byte[] bytes, int at, int available, long length) {
        type = 0;
        crc = 0;
        dataFrom = 0;
        dataLength = -1;
        inspectedBytes = 0;
        long position = 0;
        while (position < length) {
            if (position >= available) return true;
            inspectedBytes = (int) position + 1;
            int tag = bytes[at + (int) position];
            if (tag != 0x08 && tag != 0x10 && tag != 0x1a) return fail("record has an unknown field");
            if (!varint(bytes, at, available)) return inspectedBytes == available && available < length;
            position = inspectedBytes;
            switch (tag) {
                case 0x08 -> type = (int) varint;
                case 0x10 -> crc = (int) varint;
                default -> {
                    dataFrom = inspectedBytes;
                    dataLength = varint;
                    if (varint < 0 || varint > length - position) return fail("data is longer than its record");
                    position += varint;
                    if (length != Long.MAX_VALUE && position != length) return fail("data is shorter than its record");
                }
            }
        }
        return true;
    }

    /** Reads a varint at {@link #inspectedBytes}. */
    private boolean varint(byte[] bytes, int at, int available) {
        varint = 0;
        for (int i = 0; i < MAX_VARINT_BYTES && inspectedBytes < available; i++) {
            byte b = bytes[at + inspectedBytes++];
            varint |= (b & 0x7FL) << (7 * i);
            if (b >= 0) return true;
        }
        return fail("record has a broken number");
    }

    private boolean fail(String reason) {
        problem = reason;
        return false;
    }

    int type() {
        return type;
    }

    int crc() {
        return crc;
    }

    /** Returns the offset of the data within the envelope. */
    int dataFrom() {
        return dataFrom;
    }

    /** Returns -1 if there is no data field. */
    int dataLength() {
        return (int) dataLength;
    }

    /** Returns how many leading bytes of the envelope the result depends on. */
    int inspectedBytes() {
        return inspectedBytes;
    }

    String problem() {
        return problem;
    }
}
