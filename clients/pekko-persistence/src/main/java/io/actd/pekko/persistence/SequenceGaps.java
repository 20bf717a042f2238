package io.actd.pekko.persistence;

import java.util.LinkedHashMap;

/**
 * Remembers the sequence numbers that an actor has used without writing an event, until its next write. That happens if
 * an event was rejected, or if a snapshot is ahead of the journal. Any other gap means that the entity was deleted
 * while the actor was running. Thread-safe.
 */
final class SequenceGaps {
    /** If a gap is forgotten, the actor's next write fails, and the actor must recover again. */
    private static final int MAX_GAPS = 10_000;

    private record Gap(long written, long used) {}

    private final LinkedHashMap<String, Gap> gaps = new LinkedHashMap<>();

    /** Notes that the journal ends at {@code written}, while the actor continues after {@code used}. */
    synchronized void set(String id, long written, long used) {
        if (used > written) gaps.put(id, new Gap(written, used));
        else gaps.remove(id);
        if (gaps.size() > MAX_GAPS) gaps.remove(gaps.keySet().iterator().next());
    }

    /** The sequence number at which the journal must end before {@code next} is written. */
    synchronized long previous(String id, long next) {
        var gap = gaps.get(id);
        return gap != null && gap.used == next - 1 ? gap.written : next - 1;
    }
}
