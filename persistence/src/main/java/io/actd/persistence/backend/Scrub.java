package io.actd.persistence.backend;

import io.actd.persistence.environment.Disk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass that reads all records of a store in steps, so that the backend finds their damage. It saves its position
 * among the revisions in the directory of the store, and the first pass after a restart continues there. Blocking I/O;
 * not thread-safe.
 */
public final class Scrub {
    private static final Logger LOG = LoggerFactory.getLogger(Scrub.class);
    private static final String POSITION_FILE = "scrub";
    private static final int STEP_RECORDS = 4096;
    private static final int STEP_BYTES = 1 << 20;
    private static final int STEPS_PER_SAVE = 16;
    private static final byte[] FIRST = {};

    private final Backend backend;
    private final Disk disk;
    private final Deque<Bucket> buckets = new ArrayDeque<>(EnumSet.complementOf(EnumSet.of(Bucket.KEY)));
    private final Path file;
    private final byte[] end;
    private byte[] position = FIRST;
    private long steps;

    /** Begins a pass over the records that are stored now. */
    public Scrub(Backend backend, Backend.CheckpointTarget target, Disk disk) {
        this.backend = backend;
        this.disk = disk;
        this.file = target.directory().resolveSibling(POSITION_FILE);
        this.end = RecordCodec.successor(target.lastKey());
        buckets.add(Bucket.KEY);
    }

    /**
     * Reads about 1 MiB. Returns false once the pass is finished.
     *
     * @throws CorruptStoreException if a table is damaged
     */
    public boolean step() {
        try (var view = backend.view()) {
            while (readSome(view, buckets.getFirst())) {
                buckets.removeFirst();
                position = buckets.peek() == Bucket.KEY ? loadPosition() : FIRST;
                if (buckets.isEmpty()) {
                    savePosition();
                    return false;
                }
            }
        }
        if (buckets.peek() == Bucket.KEY && ++steps % STEPS_PER_SAVE == 0) savePosition();
        return true;
    }

    /** Returns true at the end of the bucket. */
    private boolean readSome(Backend.View view, Bucket bucket) {
        try (var records = view.scan(bucket, position, bucket == Bucket.KEY ? end : null)) {
            for (long count = 0, bytes = 0; count < STEP_RECORDS && bytes < STEP_BYTES; count++) {
                if (!records.next()) return true;
                position = RecordCodec.successor(records.key());
                try {
                    bytes += records.value().length;
                } catch (DamagedRecordException e) {
                    if (!e.isLost()) break; // the read may have waited for the repair
                }
            }
            return false;
        }
    }

    /** The position has no checksum, because a wrong one only shortens or lengthens one pass. */
    private byte[] loadPosition() {
        try {
            return disk.exists(file) ? disk.readAll(file) : FIRST;
        } catch (IOException e) {
            return FIRST;
        }
    }

    private void savePosition() {
        try {
            disk.delete(file);
            if (position.length == 0) return;
            try (var saved = disk.open(file)) {
                saved.write(ByteBuffer.wrap(position), 0);
            }
        } catch (IOException e) {
            LOG.debug("failed to save {}", file, e);
        }
    }
}
