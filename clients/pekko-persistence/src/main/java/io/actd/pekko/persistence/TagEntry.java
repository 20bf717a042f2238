package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Op;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An entry of a tag's index: the events with that tag that one transaction wrote. Entries are never updated, so the
 * revision of an entry is that of its events.
 *
 * @param last the sequence number of the transaction's last event, with or without the tag
 * @param sequences the sequence numbers of the events with the tag, in ascending order
 */
record TagEntry(String id, long last, List<Long> sequences) {
    Op.Put put(JournalKeys keys, String tag) {
        var value = sequences.stream().map(String::valueOf).collect(Collectors.joining(","));
        return Op.put(keys.tagIndex(tag, id).at(last), Bytes.of(value));
    }

    static TagEntry parse(JournalKeys keys, String tag, KeyValue stored) {
        var name = stored.key().substring(Bytes.of(keys.tagIndex(tag)).length()).toString();
        int separator = name.lastIndexOf(JournalKeys.SEPARATOR);
        return new TagEntry(
                name.substring(0, separator),
                Long.parseLong(name.substring(separator + 1), 16),
                Stream.of(stored.asString().split(",")).map(Long::valueOf).toList());
    }
}
