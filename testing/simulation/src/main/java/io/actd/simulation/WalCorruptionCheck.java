package io.actd.simulation;

import ch.qos.logback.classic.Level;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.testkit.SimulatedDisk;
import io.actd.persistence.wal.CorruptWalException;
import io.actd.persistence.wal.Wal;
import io.actd.persistence.wal.WalBatch;
import io.actd.persistence.wal.WalMetadata;
import io.actd.persistence.wal.WalMetrics;
import io.actd.persistence.wal.WalOptions;
import io.actd.persistence.wal.WalRecovery;
import io.actd.raft.Entry;
import io.actd.raft.HardState;
import io.actd.raft.Payload;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * Recovers a WAL segment that is truncated at every byte, and with each of its bits flipped in turn (track record D12,
 * D15).
 *
 * <p>From a truncated segment, recovery must return all batches that end before the truncation, and no wrong entries. A
 * segment truncated within its header must be rejected. A segment with a flipped bit must either be rejected or be
 * recovered completely.
 */
public final class WalCorruptionCheck {
    private static final Path DIRECTORY = Path.of("/log");
    private static final Path SEGMENT = DIRECTORY.resolve("0000000000000000-0000000000000000.wal");
    private static final int WORD_BYTES = Long.BYTES;
    private static final int LAST_BATCH_RESERVE_BYTES = 8192;
    private static final int MAX_PAYLOAD_BYTES = 900;
    private static final long SELF = 7;

    /**
     * The result of {@link #checkTruncations}.
     *
     * @param tried the number of lengths tried
     * @param problems one line for each length that was not recovered correctly
     */
    public record TruncationResult(long tried, List<String> problems) {}

    /**
     * The result of {@link #checkBitFlips}.
     *
     * @param detected the number of flips for which the WAL was rejected
     * @param harmless the number of flips for which the WAL was still recovered completely
     * @param problems one line for each other flip
     */
    public record BitFlipResult(long detected, long harmless, List<String> problems) {}

    private final WalOptions options;
    private final List<Entry> written = new ArrayList<>();
    /** The number of complete entries in the segment, by the segment's length in bytes. */
    private final TreeMap<Integer, Integer> countByEnd = new TreeMap<>();

    private final byte[] segmentBytes;
    private final int end;

    /**
     * Writes a segment of random entries.
     *
     * @param bytes the approximate length of the segment
     */
    public WalCorruptionCheck(long seed, int bytes) {
        options = new WalOptions(bytes + LAST_BATCH_RESERVE_BYTES, 5, WalMetrics.NONE, Runnable::run);
        var random = new SplittableRandom(seed);
        var disk = new SimulatedDisk();
        try (var wal = Wal.create(environment(disk), DIRECTORY, new WalMetadata(SELF, SELF), options)) {
            for (int last = recordEnd(disk); last < bytes; last = recordEnd(disk)) wal.append(batch(random));
        }
        segmentBytes = content(disk);
        end = countByEnd.lastKey();
    }

    private WalBatch batch(SplittableRandom random) {
        var entries = new ArrayList<Entry>();
        for (int i = random.nextInt(4); i >= 0; i--) {
            var payload = new byte[random.nextInt(MAX_PAYLOAD_BYTES)];
            random.nextBytes(payload);
            entries.add(new Entry(1, written.size() + 1L, Entry.Type.NORMAL, Payload.of(payload)));
            written.add(entries.getLast());
        }
        return new WalBatch(entries, new HardState(1, SELF, written.size()), null, true);
    }

    /**
     * Records and returns the current end of the segment. A record's last byte is not zero, and records are padded to
     * whole words.
     */
    private int recordEnd(SimulatedDisk disk) {
        var bytes = content(disk);
        int used = bytes.length;
        while (bytes[used - 1] == 0) used--;
        int wordEnd = (used + WORD_BYTES - 1) / WORD_BYTES * WORD_BYTES;
        countByEnd.put(wordEnd, written.size());
        return wordEnd;
    }

    /** Recovers the segment truncated to every possible length. */
    public TruncationResult checkTruncations() {
        var problems = new ArrayList<String>();
        LogCapture.start(Level.ERROR, (level, expected) -> {}); // suppresses the warning about a torn tail
        try {
            for (int length = 0; length < end; length++) {
                var problem = checkTruncation(length);
                if (!problem.isEmpty()) problems.add("truncated at " + length + ": " + problem);
            }
        } finally {
            LogCapture.stopCapturing();
        }
        return new TruncationResult(end, problems);
    }

    private String checkTruncation(int length) {
        var before = countByEnd.floorEntry(length);
        try (var wal = Wal.open(environment(diskWith(Arrays.copyOf(segmentBytes, length))), DIRECTORY, options)) {
            if (before == null) return "opened without its header";
            var recovered = wal.recovered().entries();
            if (recovered.size() < before.getValue()) return recovered.size() + " entries of " + before.getValue();
            return isPrefix(recovered) ? "" : "other entries than were written";
        } catch (CorruptWalException e) {
            return before == null ? "" : String.valueOf(e.getMessage());
        }
    }

    /** Recovers the segment once for each of its bits, with that bit flipped. */
    public BitFlipResult checkBitFlips() {
        var problems = new ArrayList<String>();
        var disk = diskWith(segmentBytes);
        long bits = end * (long) Byte.SIZE;
        long detected = 0;
        long harmless = 0;
        for (long bit = 0; bit < bits; bit++) {
            flip(disk, bit);
            try {
                var problem = checkRecovery(Wal.read(disk, DIRECTORY));
                if (problem.isEmpty()) harmless++;
                else problems.add("bit " + bit + ": " + problem);
            } catch (CorruptWalException expected) {
                detected++;
            }
            flip(disk, bit);
        }
        return new BitFlipResult(detected, harmless, problems);
    }

    private String checkRecovery(WalRecovery recovered) {
        if (recovered.entries().size() != written.size() || !isPrefix(recovered.entries())) return "entries changed";
        return recovered.hardState().commitIndex() == written.size() ? "" : "state changed";
    }

    private static void flip(SimulatedDisk disk, long bit) {
        try {
            disk.flipBit(SEGMENT, bit / Byte.SIZE, (int) (bit % Byte.SIZE));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isPrefix(List<Entry> recovered) {
        for (int i = 0; i < recovered.size(); i++) {
            Entry actual = recovered.get(i);
            Entry expected = written.get(i);
            boolean same = actual.index() == expected.index()
                    && actual.term() == expected.term()
                    && Arrays.equals(
                            actual.payload().bytes(), expected.payload().bytes());
            if (!same) return false;
        }
        return true;
    }

    private static Environment environment(SimulatedDisk disk) {
        return new Environment(Clock.system(), disk, new SplittableRandom(1), new Failpoints());
    }

    private static SimulatedDisk diskWith(byte[] segment) {
        var disk = new SimulatedDisk();
        try {
            disk.createDirectories(DIRECTORY);
            try (var file = disk.open(SEGMENT)) {
                file.write(ByteBuffer.wrap(segment), 0);
                file.sync();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return disk;
    }

    private static byte[] content(SimulatedDisk disk) {
        try (var file = disk.openReadOnly(SEGMENT)) {
            var bytes = new byte[(int) file.size()];
            var into = ByteBuffer.wrap(bytes);
            while (into.hasRemaining()) file.read(into, into.position());
            return bytes;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
