package io.actd.persistence.backend.blob;

import io.actd.persistence.backend.Backend.BlobUsage;
import io.actd.persistence.backend.BlobPointer;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.engine.LevelDbBackend;
import io.actd.persistence.environment.ProgressReporter;
import java.io.Writer;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One garbage collection of blob files. It chooses files by their live bytes in the {@link PointerTable}, copies their
 * live values in the order of the keys, and deletes each file as soon as it is empty. It reads nothing else from the
 * disk.
 */
final class BlobCollector {
    /**
     * The part of a file that must be garbage for a routine collection. At one half, it copies at most as many bytes as
     * it frees. Kafka's {@code min.cleanable.dirty.ratio} has the same default.
     */
    private static final double ROUTINE_GARBAGE = 0.5;
    /** The same for a thorough collection. */
    private static final double THOROUGH_GARBAGE = 0.02;

    private static final int STEP_BYTES = 4 << 20;
    private static final int STEP_BLOCKS = 2000;
    /** Every start and every collection ends a file early. Above this number, such files are merged. */
    private static final int MAX_SHORT_FILES = 8;

    private final BlobBackend backend;
    private final BlobFiles files;
    private final PointerTable pointers;
    private final BlobFiles.Writer writer;
    private final int fileBytes;
    private final Set<Long> victims = new TreeSet<>();
    private long remainingGarbageBytes;
    private long bytesToCopy;
    /** The key at which the next step continues. Null at the end of the table. */
    private byte @Nullable [] position = {};

    /** Creates a collector for the files of a backend, whose table of pointers must be complete. */
    BlobCollector(BlobBackend backend, BlobFiles files, PointerTable pointers, int fileBytes) {
        this.backend = backend;
        this.files = files;
        this.pointers = pointers;
        this.writer = files.new Writer(fileBytes);
        this.fileBytes = fileBytes;
    }

    /**
     * Chooses the files to free, and returns their numbers. The caller excludes writes, and must not append to these
     * files again.
     */
    Set<Long> choose(boolean thorough) {
        var sizes = files.sizes();
        boolean isDiskTight = !sizes.isEmpty() && !files.hasSpace(files.sizeBytes() / 2);
        double minGarbage = thorough || isDiskTight ? THOROUGH_GARBAGE : ROUTINE_GARBAGE;
        Predicate<Long> isShort = bytes -> bytes < fileBytes / 4;
        boolean merges = sizes.values().stream().filter(isShort).count() > MAX_SHORT_FILES;
        sizes.forEach((file, bytes) -> {
            long garbage = bytes - pointers.liveBytes(file);
            if (garbage >= minGarbage * bytes || (merges && isShort.test(bytes))) victims.add(file);
            else remainingGarbageBytes += Math.max(0, garbage);
        });
        bytesToCopy = victims.stream().mapToLong(pointers::liveBytes).sum();
        return victims;
    }

    /** Returns the size of the live values in the chosen files. */
    long bytesToCopy() {
        return bytesToCopy;
    }

    /** Frees the chosen files, or as many as the free space of the disk allows. */
    BlobUsage run(Runnable afterStep, ProgressReporter progress) {
        deleteEmptyFiles(afterStep);
        while (position != null && !victims.isEmpty()) {
            if (!files.hasSpace(LevelDbBackend.SPACE_FOR_COMPACTION_BYTES + 4L * STEP_BYTES)) break;
            var values = nextValues();
            if (!values.isEmpty()) relocate(values, afterStep);
            for (var value : values) progress.add(value.getValue().length());
            deleteEmptyFiles(afterStep);
            afterStep.run();
        }
        writer.seal();
        return new BlobUsage(files.sizeBytes(), remainingGarbageBytes);
    }

    /** Returns the next few megabytes of values that are in the chosen files. */
    private List<Map.Entry<byte[], BlobPointer>> nextValues() {
        var values = new ArrayList<Map.Entry<byte[], BlobPointer>>();
        long leftBytes = Math.min(STEP_BYTES, fileBytes);
        for (int seen = 0; seen < STEP_BLOCKS && position != null; seen++) {
            var from = position;
            var block = pointers.firstBlock(from);
            position = block == null ? null : RecordCodec.successor(block.lastKey());
            if (block == null) break;
            for (var records = block.cursor(); records.next(); ) {
                var key = records.key();
                if (!victims.contains(records.pointer().file()) || Arrays.compareUnsigned(key, from) < 0) continue;
                if (leftBytes <= 0) {
                    position = key;
                    return values;
                }
                values.add(Map.entry(key.clone(), records.pointer()));
                leftBytes -= records.valueBytes();
            }
        }
        return values;
    }

    private void deleteEmptyFiles(Runnable afterStep) {
        var empty = new ArrayList<Long>();
        backend.exclusively(() ->
                victims.stream().filter(file -> pointers.liveBytes(file) == 0).forEach(empty::add));
        for (long file : empty) {
            backend.exclusively(() -> victims.remove(file));
            files.delete(file);
            afterStep.run();
        }
    }

    private void relocate(List<Map.Entry<byte[], BlobPointer>> values, Runnable afterStep) {
        var copies = new ArrayList<byte[]>();
        try (var reader = files.newReader()) {
            for (var remaining = values.iterator(); remaining.hasNext(); ) {
                var value = remaining.next();
                try {
                    copies.add(copy(value.getKey(), value.getValue(), reader));
                } catch (DamagedRecordException e) {
                    remaining.remove(); // its file stays until the record is repaired or compacted
                }
            }
        }
        writer.flush(true);
        afterStep.run();
        backend.exclusively(() -> {
            var batch = new WriteBatch();
            for (int i = 0; i < copies.size(); i++) {
                var key = values.get(i).getKey();
                // A compaction may have deleted the record meanwhile, or a repair may have moved it.
                if (values.get(i).getValue().equals(pointers.find(key))) batch.put(Bucket.KEY, key, copies.get(i));
            }
            backend.store(batch, true);
        });
    }

    /** Returns the encoded pointer to a copy of a value. If the value is damaged, it waits for the repair. */
    private byte[] copy(byte[] key, BlobPointer pointer, BlobFiles.Reader reader) {
        var stored = reader.readStored(pointer);
        return stored != null
                ? writer.append(stored)
                : writer.append(ByteBuffer.wrap(backend.read(key, pointer, reader)));
    }
}
