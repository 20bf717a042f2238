package io.actd.pekko.persistence;

import io.actd.client.Bytes;
import io.actd.client.Condition;
import io.actd.client.KeyValue;
import io.actd.client.Keys;
import io.actd.client.Result;
import io.actd.protocol.PluginKeys;
import java.util.HexFormat;
import java.util.Optional;

/** The keys of the journal and the snapshot store, in the layout of {@code PluginKeys}. */
record JournalKeys(String prefix) {
    static final String SEPARATOR = PluginKeys.SEPARATOR;

    /** Formats a sequence number as 16 hex digits, so that keys and values sort numerically. */
    static String hex(long sequence) {
        return HexFormat.of().toHexDigits(sequence);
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

        /** The sequence number at the end of a key. */
        static long sequence(KeyValue keyValue) {
            var key = keyValue.key();
            return Long.parseLong(
                    key.substring(key.length() - PluginKeys.NUMBER_DIGITS).toString(), 16);
        }

        Keys all() {
            return between(0, Long.MAX_VALUE);
        }

        /** Both bounds are inclusive. */
        Keys between(long first, long last) {
            return Keys.range(at(first), at(last).concat(SEPARATOR));
        }
    }

    private String journal(String id, String name) {
        return prefix + PluginKeys.JOURNAL + id + SEPARATOR + name;
    }

    Keys highest(String id) {
        return Keys.key(journal(id, PluginKeys.HIGHEST));
    }

    /** Holds until the entity with this highest sequence number is deleted for good, even if its ID is used again. */
    Condition sameEntity(String id, KeyValue highest) {
        return highest(id).hasCreateRevision(highest.createRevision());
    }

    /**
     * Holds until a cleanup ends the entity's present life, even one that keeps the sequence number. Such a cleanup
     * writes the {@link #idEntry} again. An entity of the first release can lack that key, and its life then ends only
     * with a reset.
     *
     * @return empty if the entity has had no event
     */
    Optional<Condition> life(String id, Result.GetResult highest, Result.GetResult idEntry) {
        return highest.first().filter(stored -> sequence(stored) > 0).map(stored -> idEntry.first()
                .map(entry -> lifeSince(id, entry.modRevision()))
                .orElseGet(() -> sameEntity(id, stored)));
    }

    /** The {@link #life} that has begun at a revision of the store. */
    Condition lifeSince(String id, long revision) {
        return idEntry(id).hasModRevision(revision);
    }

    Keys idEntry(String id) {
        return Keys.key(idIndex().concat(id));
    }

    Keys deleted(String id) {
        return Keys.key(journal(id, PluginKeys.DELETED));
    }

    Numbered events(String id) {
        return new Numbered(journal(id, PluginKeys.EVENT));
    }

    /**
     * A range that includes the events of all entities of a type. IDs without a type can be anywhere in the journal.
     */
    Keys entitiesOf(String entityType) {
        return Keys.prefix(prefix + PluginKeys.JOURNAL + SliceFilter.idPrefix(entityType));
    }

    /** The events and sequence numbers of all entities. */
    Keys journals() {
        return Keys.prefix(prefix + PluginKeys.JOURNAL);
    }

    /** The persistence ID in a key of {@link #entitiesOf}; empty unless the key is that of an atomic write. */
    Optional<String> idOfWrite(Bytes key) {
        return idBefore(PluginKeys.EVENT, key);
    }

    /** The persistence ID in a key of {@link #journals}; empty unless the key is a {@link #highest}. */
    Optional<String> idOfHighest(Bytes key) {
        return idBefore(PluginKeys.HIGHEST, key);
    }

    private Optional<String> idBefore(String suffix, Bytes key) {
        var name = key.toString();
        int end = name.lastIndexOf(SEPARATOR);
        return name.startsWith(SEPARATOR + suffix, end)
                ? Optional.of(name.substring(prefix.length() + PluginKeys.JOURNAL.length(), end))
                : Optional.empty();
    }

    Numbered tagsOf(String id) {
        return new Numbered(journal(id, PluginKeys.TAGS));
    }

    Numbered snapshots(String id) {
        return new Numbered(prefix + PluginKeys.SNAPSHOT + id + SEPARATOR);
    }

    /** The prefix of the chunks of the snapshots at a sequence number. */
    String snapshotChunks(String id, long sequence) {
        return prefix + PluginKeys.SNAPSHOT_CHUNK + id + SEPARATOR + hex(sequence) + "/";
    }

    /** The chunks of the snapshots between two sequence numbers, inclusive. */
    Keys snapshotChunks(String id, long first, long last) {
        return Keys.range(
                Bytes.of(snapshotChunks(id, first)),
                Keys.prefix(snapshotChunks(id, last)).end());
    }

    /** The prefix of the keys that list the persistence IDs. */
    Bytes idIndex() {
        return Bytes.of(prefix + PluginKeys.JOURNAL_ID);
    }

    /** The marker of {@link IdIndexMigration}. */
    Keys idIndexComplete() {
        return Keys.key(prefix + PluginKeys.JOURNAL_ID_COMPLETE);
    }

    /** The prefix of all entries of a tag's index. */
    String tagIndex(String tag) {
        return prefix + PluginKeys.JOURNAL_TAG + tag + SEPARATOR;
    }

    Numbered tagIndex(String tag, String id) {
        return new Numbered(tagIndex(tag) + id + SEPARATOR);
    }
}
