package io.actd.pekko.persistence;

import io.actd.client.KeyValue;
import io.actd.client.Result;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.TimestampOffset;
import org.jspecify.annotations.Nullable;

/**
 * Where each slice of a worker continues, according to the stored offsets of all workers. Not thread-safe.
 *
 * <p>The offset of a range of slices means that all events of the range up to it are processed. That stays true when
 * the number of workers changes, so the offsets of earlier ranges remain. The offset of a slice is the highest of the
 * ranges that contain it. For example, after 0–255 has reached 90 and 256–511 has reached 70, a worker for 0–511 starts
 * after 70, and drops the events of 0–255 up to 90.
 */
final class SliceProgress {
    /** A time is only where a range starts. Setting it deletes the overlapping offsets, so any other one is newer. */
    static final Comparator<Offset> ORDER =
            Comparator.comparing(SliceProgress::position).thenComparing(offset -> offset instanceof TimestampOffset);

    private final Persistence persistence;

    /** Each value is a {@link SliceOffset} or a {@link TimestampOffset}. */
    private final Map<Integer, Offset> slices = new HashMap<>();

    private final BitSet reachedTheirTime = new BitSet();
    private final Offset start;
    private @Nullable KeyValue inherited;

    /**
     * @param initial the offset of a slice that has no stored one
     * @param stored all keys under the prefix
     */
    SliceProgress(
            Persistence persistence, String prefix, SliceRange own, Optional<Offset> initial, Result.GetResult stored) {
        this.persistence = persistence;
        for (var offset : stored.keyValues()) inherit(prefix, own, offset);
        for (int slice = own.min(); slice <= own.max(); slice++) {
            slices.putIfAbsent(slice, initial.orElse(SliceOffset.START));
        }
        var distinct = Set.copyOf(slices.values());
        if (distinct.size() == 1 && distinct.iterator().next() instanceof TimestampOffset time) {
            // The source finds that time itself.
            this.start = time;
            slices.clear();
        } else {
            this.start = distinct.stream()
                    .map(SliceProgress::position)
                    .min(Comparator.naturalOrder())
                    .orElseThrow();
        }
    }

    private void inherit(String prefix, SliceRange own, KeyValue stored) {
        var range = SliceRange.parse(stored.key().toString().substring(prefix.length()))
                .orElseThrow(() -> new IllegalStateException("the offset in " + stored.key()
                        + " is not that of a range of slices, so events would be processed"
                        + " again; reset the projection, or give it another name"));
        if (!range.overlaps(own)) return;
        inherited = stored;
        OffsetText.parse(stored).ifPresent(offset -> {
            for (int slice = Math.max(range.min(), own.min()); slice <= Math.min(range.max(), own.max()); slice++) {
                slices.merge(slice, offset, BinaryOperator.maxBy(ORDER));
            }
        });
    }

    /** Any event may have been written after a time. */
    private static SliceOffset position(Offset offset) {
        return offset instanceof TimestampOffset ? SliceOffset.START : SliceOffset.of(offset);
    }

    /** The offset after which the source must start; empty for all events. */
    Optional<Offset> start() {
        return Optional.of(start).filter(offset -> !offset.equals(SliceOffset.START));
    }

    /** One of the stored offsets that overlap the worker's range. */
    Optional<KeyValue> inherited() {
        return Optional.ofNullable(inherited);
    }

    /**
     * Returns false if a worker for another range has already processed an event, or if its slice starts at a later
     * time. The events must arrive in the order of their offsets.
     *
     * @param timestamp in epoch milliseconds
     */
    boolean isNew(SliceOffset event, long timestamp) {
        int slice = persistence.sliceForPersistenceId(event.persistenceId());
        var offset = slices.getOrDefault(slice, SliceOffset.START);
        if (offset instanceof TimestampOffset time) {
            var startTime = new StartTime(time);
            if (startTime.isReachedBy(timestamp)) reachedTheirTime.set(slice);
            return reachedTheirTime.get(slice)
                    && !startTime.hasSeen(event.persistenceId(), event.sequenceNr(), timestamp);
        }
        var processed = SliceOffset.of(offset);
        processed.checkEntityType(event.entityType());
        return event.isAfter(processed);
    }
}
