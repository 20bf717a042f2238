package io.actd.raft;

/**
 * The point in the log up to which the store holds everything (§7).
 *
 * @param index last included index, 0 before the first
 * @param term term of that entry
 * @param membership the latest membership as of that index
 */
public record SnapshotMetadata(long index, long term, Membership membership) {
    public static final SnapshotMetadata NONE = new SnapshotMetadata(0, 0, Membership.EMPTY);

    public EntryId id() {
        return new EntryId(term, index);
    }
}
