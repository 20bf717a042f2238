package io.actd.raft;

/**
 * Describes a snapshot: the log position up to which the store holds all entries (§7).
 *
 * @param index last included index, 0 if there is none
 * @param term term of that entry
 * @param membership the membership as of that index
 */
public record SnapshotMetadata(long index, long term, Membership membership) {
    /** Stands for the empty store, before the first entry. */
    public static final SnapshotMetadata NONE = new SnapshotMetadata(0, 0, Membership.EMPTY);

    /** Returns the ID of the last included entry. */
    public EntryId id() {
        return new EntryId(term, index);
    }
}
