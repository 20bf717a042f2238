package io.actd.persistence.backend.engine;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.iq80.leveldb.DB;
import org.iq80.leveldb.ReadOptions;
import org.iq80.leveldb.WriteOptions;
import org.jspecify.annotations.Nullable;

/**
 * Repairs the keys whose versions LevelDB has split between two tables of one level. That happens while a snapshot is
 * held ({@link SharedIterator}), which releases up to 0.6.0 did.
 *
 * <p>The older version begins the second table. If the first table moves down alone, a lookup finds the older version,
 * and a merge may drop the deletion that hides it. Until then an iterator is right, because it compares sequence
 * numbers. Writing its answer again puts the newest version above both tables.
 */
final class SplitVersions {
    private final DB db;
    private final List<Manifest.Table> tables;

    /** The tables of each level by their first keys. Level 0 is left out, because its tables may overlap. */
    private final NavigableMap<Integer, NavigableMap<byte[], Manifest.Table>> levels = new TreeMap<>();

    private SplitVersions(DB db, List<Manifest.Table> all) {
        this.db = db;
        this.tables = all.stream().filter(table -> table.level() > 0).toList();
        for (var table : tables) {
            levels.computeIfAbsent(table.level(), level -> new TreeMap<>(Arrays::compareUnsigned))
                    .put(table.firstKey(), table);
        }
    }

    /**
     * Durably writes the newest version of each split key again. No other thread may write to the database.
     *
     * @param tables the tables of the database before it was opened
     */
    static void repair(DB db, List<Manifest.Table> tables) throws IOException {
        var versions = new SplitVersions(db, tables);
        var keys = versions.splitKeys();
        if (keys.isEmpty()) return;
        try (var batch = db.createWriteBatch()) {
            for (var key : keys) {
                var value = versions.newest(key);
                if (value == null) batch.delete(key);
                else batch.put(key, value);
            }
            db.write(batch, new WriteOptions().sync(true));
        }
    }

    private List<byte[]> splitKeys() throws IOException {
        var keys = new ArrayList<byte[]>();
        for (var table : tables) {
            var key = table.firstKey();
            var previous = Objects.requireNonNull(levels.get(table.level())).lowerEntry(key);
            boolean endsPrevious =
                    previous != null && Arrays.equals(previous.getValue().lastKey(), key);
            if (endsPrevious || (mayBeBelow(table.level(), key) && !Arrays.equals(lookUp(key), newest(key)))) {
                keys.add(key);
            }
        }
        return keys;
    }

    private boolean mayBeBelow(int level, byte[] key) {
        return levels.tailMap(level, false).values().stream()
                .map(below -> below.floorEntry(key))
                .anyMatch(table -> table != null
                        && Arrays.compareUnsigned(key, table.getValue().lastKey()) <= 0);
    }

    private byte @Nullable [] lookUp(byte[] key) {
        return db.get(key, new ReadOptions().verifyChecksums(true));
    }

    private byte @Nullable [] newest(byte[] key) throws IOException {
        try (var iterator = db.iterator(new ReadOptions().verifyChecksums(true))) {
            iterator.seek(key);
            var record = iterator.hasNext() ? iterator.peekNext() : null;
            return record != null && Arrays.equals(record.getKey(), key) ? record.getValue() : null;
        } catch (RuntimeException e) {
            throw new IOException(e.getMessage(), e); // the iterator wraps LevelDB's errors in several types
        }
    }
}
