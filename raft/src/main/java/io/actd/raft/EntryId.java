package io.actd.raft;

/**
 * Identifies an entry: entries with equal ids are identical in every log (§5.3, Log Matching).
 *
 * @param term term of the entry, 0 for the position before the first entry
 * @param index index of the entry, 0 for the position before the first entry
 */
public record EntryId(long term, long index) implements Comparable<EntryId> {
    /** The position before the first entry. */
    public static final EntryId ZERO = new EntryId(0, 0);

    /** Orders by "up-to-date" (§5.4.1): the later term wins, then the longer log. */
    @Override
    public int compareTo(EntryId other) {
        return term != other.term ? Long.compare(term, other.term) : Long.compare(index, other.index);
    }
}
