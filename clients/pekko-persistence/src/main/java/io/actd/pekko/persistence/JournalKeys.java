package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Result;

/** The keys of the journal, as listed in the package's documentation. */
record JournalKeys(String prefix) {
    static final String SEPARATOR = "\0";

    /** Formats a sequence number as 16 hex digits, so that keys and values sort numerically. */
    static String hex(long sequence) {
        return "%016x".formatted(sequence);
    }

    /** The sequence number in a value. */
    static long sequence(KeyValue keyValue) {
        return Long.parseLong(keyValue.asString(), 16);
    }

    /** The sequence number in a value; 0 if the key does not exist. */
    static long sequence(Result.GetResult found) {
        return found.first().map(JournalKeys::sequence).orElse(0L);
    }

    /** Keys that end in a sequence number. */
    record Numbered(String prefix) {
        Bytes at(long sequence) {
            return Bytes.of(prefix + hex(sequence));
        }

        /** Both bounds are inclusive. */
        Keys between(long first, long last) {
            return Keys.range(at(first), at(last).concat(SEPARATOR));
        }
    }

    private String journal(String id, String name) {
        return prefix + "journal/" + id + SEPARATOR + name;
    }

    Keys highest(String id) {
        return Keys.key(journal(id, "highest"));
    }

    Keys deleted(String id) {
        return Keys.key(journal(id, "deleted"));
    }

    Numbered events(String id) {
        return new Numbered(journal(id, "event/"));
    }

    Numbered tagsOf(String id) {
        return new Numbered(journal(id, "tags/"));
    }

    /** The prefix of the keys that list the persistence IDs. */
    Bytes idIndex() {
        return Bytes.of(prefix + "journal-id/");
    }

    /** The prefix of all entries of a tag's index. */
    String tagIndex(String tag) {
        return prefix + "journal-tag/" + tag + SEPARATOR;
    }

    Numbered tagIndex(String tag, String id) {
        return new Numbered(tagIndex(tag) + id + SEPARATOR);
    }
}
