package io.actd.pekko.persistence;

import org.apache.pekko.persistence.Persistence;

/**
 * The arguments of a query by slices, for events and for durable states. Invalid ones cause an
 * {@link IllegalArgumentException}.
 *
 * @param minSlice inclusive
 * @param maxSlice inclusive
 * @param after exclusive
 */
record SliceFilter(Persistence persistence, String entityType, int minSlice, int maxSlice, SliceOffset after) {
    SliceFilter {
        if (minSlice < 0 || minSlice > maxSlice || maxSlice >= persistence.numberOfSlices()) {
            throw new IllegalArgumentException("expected a range of the slices 0 to "
                    + (persistence.numberOfSlices() - 1) + ", not " + minSlice + " to " + maxSlice);
        }
        after.checkEntityType(entityType);
    }

    /** What all persistence IDs of a type begin with. IDs without a type have nothing in common. */
    static String idPrefix(String entityType) {
        return entityType.isEmpty() ? "" : entityType + "|";
    }

    boolean includes(SliceOffset offset) {
        int slice = persistence.sliceForPersistenceId(offset.persistenceId());
        return slice >= minSlice
                && slice <= maxSlice
                && offset.isAfter(after)
                && offset.entityType().equals(entityType);
    }
}
