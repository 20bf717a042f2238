package io.actd.client;

import java.util.Arrays;

/**
 * A single key or a range of keys, with factory methods for transaction conditions.
 *
 * <pre>{@code
 * store.when(key("stock/7").hasModRevision(seen)).then(put("stock/7", "11")).commit();
 * }</pre>
 *
 * @param from the first key
 * @param end the exclusive end of the range; empty for the single key {@code from}; one zero byte if the range is
 *     unbounded
 */
public record Keys(Bytes from, Bytes end) {
    private static final Bytes ZERO_BYTE = Bytes.wrap(new byte[1]);

    /** A single key, encoded as UTF-8. */
    public static Keys key(String key) {
        return key(Bytes.of(key));
    }

    /** A single key. */
    public static Keys key(Bytes key) {
        return new Keys(key, Bytes.EMPTY);
    }

    /** All keys that begin with {@code prefix}. */
    public static Keys prefix(String prefix) {
        return prefix(Bytes.of(prefix));
    }

    /** All keys that begin with {@code prefix}. */
    public static Keys prefix(Bytes prefix) {
        byte[] bytes = prefix.unsafeArray();
        for (int last = bytes.length - 1; last >= 0; last--) {
            if (bytes[last] == -1) continue;
            byte[] end = Arrays.copyOf(bytes, last + 1);
            end[last]++;
            return new Keys(prefix, Bytes.wrap(end));
        }
        return new Keys(prefix.length() == 0 ? ZERO_BYTE : prefix, ZERO_BYTE);
    }

    /**
     * All keys from {@code first} (inclusive) to {@code end} (exclusive).
     *
     * @throws IllegalArgumentException if {@code end} is empty
     */
    public static Keys range(Bytes first, Bytes end) {
        if (end.length() == 0) throw new IllegalArgumentException("a range needs an end; use all() or prefix()");
        return new Keys(first, end);
    }

    /** Every key of the store. */
    public static Keys all() {
        return new Keys(ZERO_BYTE, ZERO_BYTE);
    }

    /** Whether this is one key, not a range. */
    public boolean isSingleKey() {
        return end.length() == 0;
    }

    /** The part of the range after {@code key}, for reading the next page. */
    public Keys after(Bytes key) {
        return new Keys(key.concat(ZERO_BYTE), end);
    }

    /** The key exists; for a range: at least one key in it does. */
    public Condition exists() {
        return new Condition(this, Condition.Target.CREATE_REVISION, Condition.Operator.GREATER, 0, Bytes.EMPTY);
    }

    /** The key does not exist; for a range: no key in it does. */
    public Condition isAbsent() {
        return hasCreateRevision(0);
    }

    /** The key was created at that revision, and not deleted since. */
    public Condition hasCreateRevision(long revision) {
        return new Condition(this, Condition.Target.CREATE_REVISION, Condition.Operator.EQUAL, revision, Bytes.EMPTY);
    }

    /** The key was last written at that revision; 0 means that it does not exist. */
    public Condition hasModRevision(long revision) {
        return new Condition(this, Condition.Target.MOD_REVISION, Condition.Operator.EQUAL, revision, Bytes.EMPTY);
    }

    /** The key was last written before that revision; for a range: every key in it was. */
    public Condition isOlderThan(long revision) {
        return new Condition(this, Condition.Target.MOD_REVISION, Condition.Operator.LESS, revision, Bytes.EMPTY);
    }

    /** The key has been written that many times since it was created. */
    public Condition hasVersion(long version) {
        return new Condition(this, Condition.Target.VERSION, Condition.Operator.EQUAL, version, Bytes.EMPTY);
    }

    /** The key is attached to that lease. */
    public Condition hasLease(long lease) {
        return new Condition(this, Condition.Target.LEASE, Condition.Operator.EQUAL, lease, Bytes.EMPTY);
    }

    /** The key has that value. */
    public Condition hasValue(String value) {
        return hasValue(Bytes.of(value));
    }

    /** The key has that value. */
    public Condition hasValue(Bytes value) {
        return new Condition(this, Condition.Target.VALUE, Condition.Operator.EQUAL, 0, value);
    }
}
