package io.actd.persistence.backend;

import java.io.Writer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * One garbage collection of blob files. A first pass over the pointers finds the live bytes of each file, so no count has to survive a crash.
 * A second pass copies the live values out of the emptiest files, in the order of their keys, and deletes each file behind it.
 */
final class BlobCollector {
    private static final int STEP_RECORDS = 10_000;
    private static final int STEP_BYTES = 4 << 20;
    /** The garbage that may remain, as a part of the live bytes. Freeing it would take the most copying. */
    private static final double TOLERATED_GARBAGE = 0.02;
    /** Every start and every collection ends a file early. Above this number, such files are merged. */
    private static final int MAX_SHORT_FILES = 8;

    private static final class Usage {
        final long file;
        final long sizeBytes;
        long liveBytes;
        byte[] lastKey = {};

        Usage(long file, long sizeBytes) {
            this.file = file;
            this.sizeBytes = sizeBytes;
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Blob(byte[] key, BlobPointer pointer) {}

    private final Backend database;
    private final BlobFiles files;
    private final BlobFiles.Writer writer;
    private final int fileBytes;
    private final Consumer<Runnable> exclusively;
    private final Runnable afterStep;

    /** @param exclusively runs a write to the database while there is no other */
    BlobCollector(
            Backend database, BlobFiles files, int fileBytes, Consumer<Runnable> exclusively, Runnable afterStep) {
        this.database = database;
        this.files = files;
        this.writer = files.new Writer(fileBytes);
        this.fileBytes = fileBytes;
        this.exclusively = exclusively;
        this.afterStep = afterStep;
    }

    /** @param sealed the sizes of the files that may be collected, by their numbers */
    void run(Map<Long, Long> sealed) {
        var usages = new TreeMap<Long, Usage>();
        sealed.forEach((file, bytes) -> usages.put(file, new Usage(file, bytes)));
        scan(usages.keySet(), Long.MAX_VALUE, blobs -> {
            for (var blob : blobs) {
                var usage = Objects.requireNonNull(usages.get(blob.pointer.file()));
                usage.liveBytes += blob.pointer.length();
                usage.lastKey = blob.key;
            }
            return true;
        });
        deleteUpTo(new byte[0], usages);
        var victims = choose(usages.values());
        if (victims.isEmpty()) return;
        boolean complete = scan(victims.keySet(), Math.min(STEP_BYTES, fileBytes), blobs -> {
            if (!files.hasSpace(LevelDbBackend.SPACE_FOR_COMPACTION_BYTES + 4L * STEP_BYTES)) return false;
            relocate(blobs);
            deleteUpTo(blobs.getLast().key, victims);
            return !victims.isEmpty();
        });
        writer.seal();
        if (complete) victims.keySet().forEach(this::delete); // their last values were deleted meanwhile
    }

    private Map<Long, Usage> choose(Collection<Usage> usages) {
        var emptiestFirst = new ArrayList<>(usages);
        emptiestFirst.sort(Comparator.comparingDouble(usage -> (double) usage.liveBytes / usage.sizeBytes));
        long live = usages.stream().mapToLong(usage -> usage.liveBytes).sum();
        long garbage = usages.stream().mapToLong(usage -> usage.sizeBytes).sum() - live;
        Predicate<Usage> isShort = usage -> usage.sizeBytes < fileBytes / 4;
        boolean merges = usages.stream().filter(isShort).count() > MAX_SHORT_FILES;
        var victims = new TreeMap<Long, Usage>();
        for (var usage : emptiestFirst) {
            if (garbage <= live * TOLERATED_GARBAGE && !(merges && isShort.test(usage))) continue;
            victims.put(usage.file, usage);
            garbage -= usage.sizeBytes - usage.liveBytes;
        }
        return victims;
    }

    private void deleteUpTo(byte[] key, Map<Long, Usage> usages) {
        for (var usage : List.copyOf(usages.values())) {
            if (Arrays.compareUnsigned(usage.lastKey, key) > 0) continue;
            usages.remove(usage.file);
            delete(usage.file);
            afterStep.run();
        }
    }

    /** A scan may have seen a deletion that is not durable yet, so this waits for the write in progress, and throws if that has failed. */
    private void delete(long file) {
        exclusively.accept(() -> {});
        files.delete(file);
    }

    /** Passes the pointers into these files to {@code step} in batches, with no cursor open. Returns false as soon as that does. */
    private boolean scan(Set<Long> numbers, long stepBytes, Predicate<List<Blob>> step) {
        for (byte[] from = {}; from != null; afterStep.run()) {
            var blobs = new ArrayList<Blob>();
            try (var records = database.scan(Bucket.KEY, from, null)) {
                long bytes = 0;
                boolean more = records.next();
                for (int seen = 0; more && seen < STEP_RECORDS && bytes < stepBytes; seen++, more = records.next()) {
                    var pointer = BlobPointer.decode(records.value());
                    if (pointer == null || !numbers.contains(pointer.file())) continue;
                    blobs.add(new Blob(records.key(), pointer));
                    bytes += pointer.length();
                }
                from = more ? records.key() : null;
            }
            if (!blobs.isEmpty() && !step.test(blobs)) return false;
        }
        return true;
    }

    private void relocate(List<Blob> blobs) {
        var copies = new ArrayList<byte[]>();
        try (var reader = files.newReader()) {
            for (var blob : blobs) copies.add(writer.append(reader.resolve(blob.pointer.encode())));
        }
        writer.flush(true);
        afterStep.run();
        exclusively.accept(() -> {
            var batch = new WriteBatch();
            for (int i = 0; i < blobs.size(); i++) {
                var blob = blobs.get(i);
                // A compaction may have deleted the record since the scan.
                if (Arrays.equals(database.get(Bucket.KEY, blob.key), blob.pointer.encode()))
                    batch.put(Bucket.KEY, blob.key, copies.get(i));
            }
            database.write(batch, true);
        });
    }
}
