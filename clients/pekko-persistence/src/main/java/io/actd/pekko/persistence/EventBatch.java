package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.Op;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.serialization.Serialization;
import scala.jdk.javaapi.CollectionConverters;

/** Consecutive atomic writes of one persistence ID that fit in one transaction, together with their index entries. */
final class EventBatch {
    /** The default of {@code --max-txn-ops}. */
    static final int MAX_OPS = 128;

    /** The default of {@code --max-request-bytes} is 1.5 MiB. */
    static final int MAX_BYTES = 1 << 20;

    /** The puts of the highest sequence number, the list of tags and the ID. */
    private static final int OTHER_OPS = 3;

    private static final int MAX_WRITES_AND_TAGS = MAX_OPS - OTHER_OPS;

    private static final int MAX_BYTES_PER_SEQUENCE = 20;

    /**
     * A serialized atomic write.
     *
     * @param tags the sequence numbers of the events that have each tag
     */
    record Write(long last, Bytes value, Map<String, List<Long>> tags) {
        /** Throws if an event cannot be serialized, or if the write exceeds the limits of the tag index. */
        static Write of(AtomicWrite write, Serialization serialization, long timeMillis) {
            var events = new ArrayList<PersistentRepr>();
            var tags = new TreeMap<String, List<Long>>();
            for (var event : CollectionConverters.asJava(write.payload())) {
                var payload = event.payload();
                if (payload instanceof Tagged tagged) {
                    payload = tagged.payload();
                    for (var tag : CollectionConverters.asJava(tagged.tags())) {
                        tags.computeIfAbsent(tag, absent -> new ArrayList<>()).add(event.sequenceNr());
                    }
                }
                events.add(event.withPayload(payload).withTimestamp(timeMillis));
            }
            check(tags);
            var untagged = new AtomicWrite(CollectionConverters.asScala(events).toList());
            var value = Bytes.of(serialization.serialize(untagged).get());
            return new Write(write.highestSequenceNr(), value, tags);
        }

        private static void check(Map<String, List<Long>> tags) {
            if (tags.size() >= MAX_WRITES_AND_TAGS) {
                throw new IllegalArgumentException("an atomic write can have at most " + (MAX_WRITES_AND_TAGS - 1)
                        + " different tags, not " + tags.size());
            }
            tags.forEach((tag, sequences) -> {
                if (tag.contains(JournalKeys.SEPARATOR)) {
                    throw new IllegalArgumentException("a tag must not contain the character U+0000");
                }
                if (sequences.size() >= TagOffset.POSITIONS_PER_REVISION) {
                    throw new IllegalArgumentException("too many events of one atomic write have the tag " + tag);
                }
            });
        }

        /** The size of the value, and an estimate for the index entries. */
        private long bytes() {
            long bytes = value.length();
            for (var tag : tags.entrySet()) {
                bytes += 2L * Bytes.of(tag.getKey()).length()
                        + (long) MAX_BYTES_PER_SEQUENCE * tag.getValue().size();
            }
            return bytes;
        }
    }

    private final String id;
    private final Bytes sortKey;
    private final long previous;
    private final List<Write> writes = new ArrayList<>();
    private final Map<String, List<Long>> tags = new TreeMap<>();
    private long bytes;
    private List<Condition> life = List.of();

    private EventBatch(String id, long previous) {
        this.id = id;
        this.sortKey = Bytes.of(id + JournalKeys.SEPARATOR);
        this.previous = previous;
    }

    /** Splits writes into as few batches as possible, in order. */
    static List<EventBatch> split(String id, long previous, List<Write> writes) {
        var batches = new ArrayList<EventBatch>();
        EventBatch batch = null;
        for (var write : writes) {
            if (batch == null || !batch.hasRoomFor(write)) {
                batch = new EventBatch(id, batch == null ? previous : batch.lastWrite().last);
                batches.add(batch);
            }
            batch.add(write);
        }
        return batches;
    }

    private boolean hasRoomFor(Write write) {
        var allTags = new TreeSet<>(tags.keySet());
        allTags.addAll(write.tags.keySet());
        return writes.size() + 1 + allTags.size() <= MAX_WRITES_AND_TAGS && bytes + write.bytes() <= MAX_BYTES;
    }

    private void add(Write write) {
        writes.add(write);
        bytes += write.bytes();
        write.tags.forEach((tag, sequences) ->
                tags.computeIfAbsent(tag, absent -> new ArrayList<>()).addAll(sequences));
    }

    String id() {
        return id;
    }

    /** The sequence number at which the journal must end before this batch; 0 if the ID must have no events yet. */
    long previous() {
        return previous;
    }

    /** Orders batches like their entries in the index of a tag. */
    Bytes sortKey() {
        return sortKey;
    }

    /** The most operations that the transaction can have. */
    int ops() {
        return writes.size() + tags.size() + OTHER_OPS;
    }

    /** The approximate size of the transaction. */
    long bytes() {
        return bytes + (long) ops() * sortKey.length();
    }

    /** Sets the conditions under which the writer's {@link Incarnation} may still write. */
    void require(List<Condition> conditions) {
        life = conditions;
    }

    Write lastWrite() {
        return writes.get(writes.size() - 1);
    }

    /**
     * Writes the batch if it continues the stored events. A new entity also requires that no tags of a deleted one
     * remain.
     *
     * @param modRevision that of the highest sequence number while it is {@link #previous}; 0 if it is not known
     * @param positions for each tag, the number of events that precede this batch in its revision; updated
     */
    Op.Txn txn(JournalKeys keys, long modRevision, Map<String, Integer> positions) {
        var highest = keys.highest(id);
        var conditions = new ArrayList<>(life);
        if (previous == 0) {
            conditions.add(highest.isAbsent());
            conditions.add(keys.tagsOf(id).all().isAbsent());
        } else if (modRevision == 0) {
            conditions.add(highest.hasValue(JournalKeys.hex(previous)));
        } else {
            conditions.add(highest.hasModRevision(modRevision));
        }
        long last = lastWrite().last;
        var puts = new ArrayList<Op>();
        for (var write : writes) puts.add(Op.put(keys.events(id).at(write.last), write.value));
        puts.add(Op.put(highest.from(), Bytes.of(JournalKeys.hex(last))));
        tags.forEach((tag, sequences) -> {
            int end = positions.merge(tag, sequences.size(), Integer::sum);
            puts.add(new TagEntry(id, last, end - sequences.size(), sequences).put(keys, tag));
        });
        if (!tags.isEmpty()) {
            puts.add(Op.put(keys.tagsOf(id).at(last), Bytes.of(String.join(JournalKeys.SEPARATOR, tags.keySet()))));
        }
        if (previous == 0) puts.add(Op.put(keys.idIndex().concat(id), Bytes.EMPTY));
        return new Op.Txn(conditions, puts, List.of());
    }
}
