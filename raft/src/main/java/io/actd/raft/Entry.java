package io.actd.raft;

import io.actd.raft.invariant.Invariant;

/**
 * One entry of the replicated log (§5.3).
 *
 * @param term term of the leader that appended it, at least 1
 * @param index position in the log, starting at 1
 * @param type how the Raft core treats the payload
 * @param payload the command, opaque to the core
 */
public record Entry(long term, long index, Type type, Payload payload) {
    /** How the Raft core treats an entry. The order matches the on-disk enum (spec FM-15). */
    public enum Type {
        /** A state machine command, or the no-op entry of a new leader. */
        NORMAL,
        /** A membership change; the payload is an encoded conf change, interpreted when it is applied. */
        CONF_CHANGE
    }

    public Entry {
        Invariant.check(term > 0 && index > 0, "entry-id-positive", term, index);
    }

    /** Returns the size as counted against windows and buffers: the payload plus a fixed overhead. */
    public int sizeBytes() {
        return sizeBytes(payload);
    }

    /** Returns the {@link #sizeBytes()} of an entry with this payload. */
    static int sizeBytes(Payload payload) {
        return payload.bytes().length + 32;
    }

    /** Returns the term and index of this entry. */
    public EntryId id() {
        return new EntryId(term, index);
    }
}
