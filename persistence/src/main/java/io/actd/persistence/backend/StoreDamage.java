package io.actd.persistence.backend;

import io.actd.persistence.environment.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * The damage that has been found in one open store (ADR 25). The backend adds to it, whoever was reading, and the
 * member repairs what it finds here. Thread-safe.
 *
 * <p>A <i>damaged record</i> can be fetched from a peer. A <i>damaged table</i> fails the reads that need it, and only
 * a new store helps. A <i>corrupt</i> store must not be served or written at all.
 */
public final class StoreDamage {
    /** The number of records that are remembered. A scrub finds the others again. */
    private static final int MAX_RECORDS = 4096;

    /**
     * Reads wait for a repair until this long after the record was found. Later ones fail at once, so that they occupy
     * no threads.
     */
    private static final Duration REPAIR_TIMEOUT = Duration.ofSeconds(5);

    /** A record of bucket {@code key} whose value is damaged. */
    public static final class DamagedRecord {
        /** The key of the record. The array must not be modified. */
        public final byte[] key;
        /** The length of the intact value. */
        public final int valueBytes;
        /** Names the file and the fault. */
        public final String reason;

        private final long foundNanos;
        private final CountDownLatch settled = new CountDownLatch(1);
        private volatile boolean lost;

        private DamagedRecord(byte[] key, int valueBytes, String reason, long foundNanos) {
            this.key = key;
            this.valueBytes = valueBytes;
            this.reason = reason;
            this.foundNanos = foundNanos;
        }

        /** Returns whether every other member has responded that it has no intact copy. */
        public boolean isLost() {
            return lost;
        }

        /** Makes {@link #isLost} true, and fails the reads that wait for the record. */
        public void markLost() {
            lost = true;
            settled.countDown();
        }
    }

    /** Guarded by this. */
    private final NavigableMap<byte[], DamagedRecord> records = new TreeMap<>(Arrays::compareUnsigned);

    private volatile @Nullable String tableDamage;
    private volatile @Nullable String corruption;
    private volatile @Nullable String abandonment;
    private volatile @Nullable Runnable listener;

    /**
     * Sets the only listener, which runs whenever damage is found and must not block. Without one, no read waits for a
     * repair.
     */
    public void setListener(@Nullable Runnable onDamage) {
        listener = onDamage;
        if (onDamage == null) records().forEach(record -> record.settled.countDown());
    }

    private void notifyListener() {
        var current = listener;
        if (current != null) current.run();
    }

    /** Returns the damaged records in the order of their revisions. */
    public synchronized List<DamagedRecord> records() {
        return List.copyOf(records.values());
    }

    /** Returns the number of records that are known to be damaged. */
    public synchronized int recordCount() {
        return records.size();
    }

    /** Returns the number of those that no member has an intact copy of. */
    public synchronized long lostCount() {
        return records.values().stream().filter(DamagedRecord::isLost).count();
    }

    /** Returns the record with this key, or null unless it is known to be damaged. */
    public synchronized @Nullable DamagedRecord find(byte[] key) {
        return records.get(key);
    }

    /** Adds records, given by their keys and pointers. */
    public synchronized void add(List<Map.Entry<byte[], BlobPointer>> found, String reason, long nowNanos) {
        while (records.size() + found.size() > MAX_RECORDS) remove(records.firstKey());
        for (var each : found) {
            records.computeIfAbsent(
                    each.getKey(), key -> new DamagedRecord(key, each.getValue().length(), reason, nowNanos));
        }
        notifyListener();
    }

    /** Forgets a record that is intact again or was deleted, and wakes the reads that wait for it. */
    public synchronized void remove(byte[] key) {
        var removed = records.remove(key);
        if (removed != null) removed.settled.countDown();
    }

    /**
     * Blocks until the record is repaired or lost, or its timeout has passed. Returns it if it is still damaged, and
     * otherwise null.
     */
    public @Nullable DamagedRecord awaitRepair(byte[] key, Clock clock) {
        var record = find(key);
        if (record != null && listener != null) {
            clock.await(record.settled, REPAIR_TIMEOUT.minusNanos(clock.nanoTime() - record.foundNanos));
        }
        return find(key);
    }

    /** Returns the first fault that was found in the files of the storage engine, or null. */
    public @Nullable String tableDamage() {
        return tableDamage;
    }

    /** Records a fault in the files of the storage engine, and returns the exception for the caller to throw. */
    public CorruptStoreException reportTableDamage(String reason) {
        if (tableDamage == null) {
            tableDamage = reason;
            notifyListener();
        }
        return new CorruptStoreException(reason);
    }

    /** Returns why the store is corrupt, or null if it is not. */
    public @Nullable String corruption() {
        var reason = corruption;
        return reason != null ? reason : abandonment;
    }

    /** Makes the store corrupt for as long as it is open. */
    public void markCorrupt(String reason) {
        if (corruption == null) corruption = reason;
        notifyListener();
    }

    /**
     * Makes a store that could still be written count as corrupt, so that it is replaced. A null reason undoes that.
     */
    public void setAbandoned(@Nullable String reason) {
        abandonment = reason;
        notifyListener();
    }
}
