package io.actd.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** An immutable byte string: a key or a value. It is ordered like the store's keys, by unsigned bytes. */
public final class Bytes implements Comparable<Bytes> {
    /** The empty byte string. */
    public static final Bytes EMPTY = new Bytes(new byte[0]);

    private final byte[] bytes;

    private Bytes(byte[] bytes) {
        this.bytes = bytes;
    }

    /** Encodes the text as UTF-8. */
    public static Bytes of(String text) {
        return new Bytes(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Copies {@code bytes}. */
    public static Bytes of(byte[] bytes) {
        return new Bytes(bytes.clone());
    }

    /** Encodes the number in decimal digits, the format that {@link #asLong} parses. */
    public static Bytes of(long number) {
        return of(Long.toString(number));
    }

    /** Wraps {@code bytes} without a copy: the caller must not change the array afterwards. */
    static Bytes wrap(byte[] bytes) {
        return bytes.length == 0 ? EMPTY : new Bytes(bytes);
    }

    byte[] unsafeArray() {
        return bytes;
    }

    /** Length in bytes. */
    public int length() {
        return bytes.length;
    }

    /** Returns a copy of the bytes. */
    public byte[] toByteArray() {
        return bytes.clone();
    }

    /** Returns these bytes followed by {@code suffix} in UTF-8. */
    public Bytes concat(String suffix) {
        return concat(of(suffix));
    }

    /** Returns these bytes followed by {@code suffix}. */
    public Bytes concat(Bytes suffix) {
        byte[] both = Arrays.copyOf(bytes, bytes.length + suffix.bytes.length);
        System.arraycopy(suffix.bytes, 0, both, bytes.length, suffix.bytes.length);
        return new Bytes(both);
    }

    /** These bytes without the first {@code count}. */
    public Bytes substring(int count) {
        return new Bytes(Arrays.copyOfRange(bytes, count, bytes.length));
    }

    /** Whether these bytes begin with {@code prefix}. */
    public boolean startsWith(Bytes prefix) {
        int length = prefix.bytes.length;
        return bytes.length >= length && Arrays.equals(bytes, 0, length, prefix.bytes, 0, length);
    }

    /**
     * Parses the bytes as a decimal number.
     *
     * @throws NumberFormatException if they are not one
     */
    public long asLong() {
        return Long.parseLong(toString());
    }

    @Override
    public int compareTo(Bytes other) {
        return Arrays.compareUnsigned(bytes, other.bytes);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Bytes that && Arrays.equals(bytes, that.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    /** Decodes the bytes as UTF-8. */
    @Override
    public String toString() {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
