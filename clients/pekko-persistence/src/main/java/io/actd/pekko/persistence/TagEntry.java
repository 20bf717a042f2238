package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Op;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An entry of a tag's index: the events with that tag that one transaction wrote for one persistence ID. The value is
 * {@code 7,9}, or {@code 2:7,9} if the position is not 0. Entries are never updated, so the revision of an entry is
 * that of its events.
 *
 * @param last the sequence number of the transaction's last event, with or without the tag
 * @param position the number of positions in this revision that belong to other persistence IDs and come first
 * @param sequences the sequence numbers of the events with the tag, in ascending order
 */
record TagEntry(String id, long last, int position, List<Long> sequences) {
    Op.Put put(JournalKeys keys, String tag) {
        var value = sequences.stream().map(String::valueOf).collect(Collectors.joining(","));
        return Op.put(keys.tagIndex(tag, id).at(last), Bytes.of(position == 0 ? value : position + ":" + value));
    }

    static TagEntry parse(JournalKeys keys, String tag, KeyValue stored) {
        var name = stored.key().substring(Bytes.of(keys.tagIndex(tag)).length()).toString();
        int separator = name.lastIndexOf(JournalKeys.SEPARATOR);
        var value = stored.asString();
        int colon = value.indexOf(':');
        return new TagEntry(
                name.substring(0, separator),
                Long.parseLong(name.substring(separator + 1), 16),
                colon < 0 ? 0 : Integer.parseInt(value.substring(0, colon)),
                Stream.of(value.substring(colon + 1).split(","))
                        .map(Long::valueOf)
                        .toList());
    }
}
