package io.actd.raft;

import java.util.Arrays;

/** A command that is opaque to the Raft core. The WAL stores its {@link #bytes()}. */
public interface Payload {
    /** Returns the encoded command, which must not be modified; empty for a new leader's no-op. */
    byte[] bytes();

    /** Wraps encoded bytes without copying them. */
    static Payload of(byte[] bytes) {
        return new Raw(bytes);
    }

    /** The payload of the no-op entry that a new leader appends (§8). */
    Payload EMPTY = new Raw(new byte[0]);

    /** A payload without a decoded form, compared by content. */
    @SuppressWarnings("ArrayRecordComponent") // equals and hashCode use the content
    record Raw(byte[] bytes) implements Payload {
        @Override
        public boolean equals(Object other) {
            return other instanceof Raw raw && Arrays.equals(bytes, raw.bytes);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(bytes);
        }

        @Override
        public String toString() {
            return "Raw[" + bytes.length + " bytes]";
        }
    }
}
