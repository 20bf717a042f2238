package io.actd.pekko.persistence;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import org.apache.pekko.persistence.query.TimestampOffset;

/** Compares a {@link TimestampOffset} with the timestamps of events, which are in epoch milliseconds. */
record StartTime(TimestampOffset offset) {
    /**
     * Returns whether an event may have been written at or after this time. That includes an event of the same
     * millisecond, and one without a timestamp, as release 0.2.0 wrote them.
     */
    boolean isReachedBy(long timestamp) {
        return timestamp <= 0 || !Instant.ofEpochMilli(timestamp).isBefore(millisecond());
    }

    /** Returns whether the offset lists an event as seen. It lists only events of its own time. */
    boolean hasSeen(String persistenceId, long sequenceNr, long timestamp) {
        return Instant.ofEpochMilli(timestamp).equals(millisecond())
                && offset.seen().get(persistenceId).exists(seen -> sequenceNr <= ((Number) seen).longValue());
    }

    private Instant millisecond() {
        return offset.timestamp().truncatedTo(ChronoUnit.MILLIS);
    }
}
