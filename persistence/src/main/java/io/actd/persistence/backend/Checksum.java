package io.actd.persistence.backend;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The CRC-32C of a byte sequence, computed from the checksums of its parts without reading them. Not thread-safe.
 *
 * <p>A CRC is the remainder of a division of polynomials. Appending n bytes multiplies the old remainder by
 * x<sup>8n</sup>, and adds the remainder of the new bytes. zlib's {@code crc32_combine} uses the same identity.
 */
public final class Checksum {
    /** In the bit order of the CRC, in which the highest bit is the coefficient of x<sup>0</sup>. */
    private static final int POLYNOMIAL = 0x82F63B78;

    private static final int ONE = 1 << 31;
    /** Element [i][d] is the factor for a length of {@code d * 256^i} bytes. */
    private static final int[][] FACTORS = factors();

    private int value;
    private long length;

    private static int[][] factors() {
        var factors = new int[Long.BYTES][256];
        int unit = ONE >>> Byte.SIZE;
        for (var row : factors) {
            row[0] = ONE;
            for (int digit = 1; digit < row.length; digit++) row[digit] = multiply(row[digit - 1], unit);
            unit = multiply(row[row.length - 1], unit);
        }
        return factors;
    }

    private static int multiply(int one, int other) {
        int product = 0;
        for (int bits = one, term = other; bits != 0; bits <<= 1) {
            product ^= term & (bits >> 31);
            term = timesX(term);
        }
        return product;
    }

    /** Returns the CRC-32C of an array. */
    public static int of(byte[] bytes) {
        var crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    /** Returns the CRC-32C of the remaining bytes, and leaves the position. */
    public static int of(ByteBuffer bytes) {
        var crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }

    /**
     * Returns the position of the bit, among the last {@code length} bytes, whose inversion turns one CRC-32C into the
     * other, or -1.
     */
    public static long findFlippedBit(int stored, int computed, int length) {
        int syndrome = stored ^ computed;
        long bit = (long) length * Byte.SIZE - 1;
        for (int term = POLYNOMIAL; bit >= 0 && term != syndrome; bit--) term = timesX(term);
        return bit;
    }

    private static int timesX(int term) {
        return (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
    }

    /** Appends these bytes. */
    public void append(byte[] bytes) {
        append(of(bytes), bytes.length);
    }

    /** Appends a part that has this CRC-32C and this length in bytes. */
    public void append(int crc, long bytes) {
        int row = 0;
        for (long rest = bytes; rest != 0; rest >>>= Byte.SIZE, row++) {
            int digit = (int) rest & 0xff;
            if (digit != 0) value = multiply(value, FACTORS[row][digit]);
        }
        value ^= crc;
        length += bytes;
    }

    /** Returns the CRC-32C of all parts so far. */
    public int value() {
        return value;
    }

    /** Returns the length of all parts so far, in bytes. */
    public long length() {
        return length;
    }

    /** Returns the length of a value in the upper half, and its CRC-32C in the lower half. */
    public static long digest(byte[] value) {
        return digest(value.length, of(value));
    }

    /** Like {@link #digest(byte[])}, for a value of which only the length and the CRC-32C are known. */
    public static long digest(int length, int crc) {
        return ((long) length << Integer.SIZE) | Integer.toUnsignedLong(crc);
    }
}
