package io.actd.pekko.persistence;

import io.actd.client.Bytes;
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
    /** etcd allows 128 operations. Three are needed for the highest sequence number, the list of tags and the ID. */
    private static final int MAX_WRITES_AND_TAGS = 125;

    /** etcd allows 1.5 MiB. */
    private static final int MAX_BYTES = 1 << 20;

    private static final int MAX_BYTES_PER_SEQUENCE = 20;

    /**
     * A serialized atomic write.
     *
     * @param tags the sequence numbers of the events that have each tag
     */
    record Write(long first, long last, Bytes value, Map<String, List<Long>> tags) {
        /** Throws if an event cannot be serialized, or if the write exceeds the limits of the tag index. */
        static Write of(AtomicWrite write, Serialization serialization, long timeMillis) {
            var events = new ArrayList<PersistentRepr>();
            var tags = new TreeMap<String, List<Long>>();
            for (var event : CollectionConverters.asJava(write.payload())) {
                var payload = event.payload();
                if (payload instanceof Tagged tagged) {
                    payload = tagged.payload();
                    for (var tag : CollectionConverters.asJava(tagged.tags()))
                        tags.computeIfAbsent(tag, absent -> new ArrayList<>()).add(event.sequenceNr());
                }
                events.add(event.withPayload(payload).withTimestamp(timeMillis));
            }
            check(tags);
            var untagged = new AtomicWrite(CollectionConverters.asScala(events).toList());
            var value = Bytes.of(serialization.serialize(untagged).get());
            return new Write(write.lowestSequenceNr(), write.highestSequenceNr(), value, tags);
        }

        private static void check(Map<String, List<Long>> tags) {
            if (tags.size() >= MAX_WRITES_AND_TAGS)
                throw new IllegalArgumentException("an atomic write can have at most " + (MAX_WRITES_AND_TAGS - 1)
                        + " different tags, not " + tags.size());
            tags.forEach((tag, sequences) -> {
                if (tag.contains(JournalKeys.SEPARATOR))
                    throw new IllegalArgumentException("a tag must not contain the character U+0000");
                if (sequences.size() >= TagOffset.POSITIONS_PER_REVISION)
                    throw new IllegalArgumentException("too many events of one atomic write have the tag " + tag);
            });
        }

        /** The size of the value, and an estimate for the index entries. */
        private long bytes() {
            long bytes = value.length();
            for (var tag : tags.entrySet())
                bytes += 2L * Bytes.of(tag.getKey()).length()
                        + (long) MAX_BYTES_PER_SEQUENCE * tag.getValue().size();
            return bytes;
        }
    }

    private final List<Write> writes = new ArrayList<>();
    private final Map<String, List<Long>> tags = new TreeMap<>();
    private long bytes;

    /** Splits writes into as few batches as possible, in order. */
    static List<EventBatch> split(List<Write> writes) {
        var batches = new ArrayList<EventBatch>();
        for (var write : writes) {
            if (batches.isEmpty() || !batches.get(batches.size() - 1).hasRoomFor(write)) batches.add(new EventBatch());
            batches.get(batches.size() - 1).add(write);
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

    long firstSequence() {
        return writes.get(0).first;
    }

    Write lastWrite() {
        return writes.get(writes.size() - 1);
    }

    /** @param newId whether these are the first events of the persistence ID */
    Op[] puts(JournalKeys keys, String id, boolean newId) {
        long last = lastWrite().last;
        var puts = new ArrayList<Op>();
        for (var write : writes) puts.add(Op.put(keys.events(id).at(write.last), write.value));
        puts.add(Op.put(keys.highest(id).from(), Bytes.of(JournalKeys.hex(last))));
        tags.forEach((tag, sequences) -> puts.add(new TagEntry(id, last, sequences).put(keys, tag)));
        if (!tags.isEmpty())
            puts.add(Op.put(keys.tagsOf(id).at(last), Bytes.of(String.join(JournalKeys.SEPARATOR, tags.keySet()))));
        if (newId) puts.add(Op.put(keys.idIndex().concat(id), Bytes.EMPTY));
        return puts.toArray(Op[]::new);
    }
}
