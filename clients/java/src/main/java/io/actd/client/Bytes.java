package io.actd.client;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** An unchanging string of bytes: a key or a value. Ordered as the store orders keys: by unsigned bytes. */
public final class Bytes implements Comparable<Bytes> {
    /** No bytes at all. */
    public static final Bytes EMPTY = new Bytes(new byte[0]);

    private final byte[] bytes;

    private Bytes(byte[] bytes) {
        this.bytes = bytes;
    }

    /** The text in UTF-8. */
    public static Bytes of(String text) {
        return new Bytes(text.getBytes(StandardCharsets.UTF_8));
    }

    /** A copy of {@code bytes}. */
    public static Bytes of(byte[] bytes) {
        return new Bytes(bytes.clone());
    }

    /** The number in decimal digits, as {@link #asLong} reads it. */
    public static Bytes of(long number) {
        return of(Long.toString(number));
    }

    /** Wraps {@code bytes} without a copy: the caller must not change the array afterwards. */
    static Bytes wrap(byte[] bytes) {
        return bytes.length == 0 ? EMPTY : new Bytes(bytes);
    }

    byte[] unsafe() {
        return bytes;
    }

    /** Length in bytes. */
    public int length() {
        return bytes.length;
    }

    /** A copy. */
    public byte[] toByteArray() {
        return bytes.clone();
    }

    /** These bytes and then {@code more}. */
    public Bytes plus(String more) {
        return plus(of(more));
    }

    /** These bytes and then {@code more}. */
    public Bytes plus(Bytes more) {
        byte[] both = Arrays.copyOf(bytes, bytes.length + more.bytes.length);
        System.arraycopy(more.bytes, 0, both, bytes.length, more.bytes.length);
        return new Bytes(both);
    }

    /** These bytes without the first {@code count}. */
    public Bytes after(int count) {
        return new Bytes(Arrays.copyOfRange(bytes, count, bytes.length));
    }

    /** Whether these bytes begin with {@code start}. */
    public boolean startsWith(Bytes start) {
        int length = start.bytes.length;
        return bytes.length >= length && Arrays.equals(bytes, 0, length, start.bytes, 0, length);
    }

    /**
     * Read as a decimal number.
     *
     * @throws NumberFormatException if the text is not a decimal number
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

    /** Read as UTF-8. */
    @Override
    public String toString() {
        return new String(bytes, StandardCharsets.UTF_8);
    }
}
