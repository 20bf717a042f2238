package io.actd.statemachine.snapshot;

import static io.actd.statemachine.snapshot.SampleStores.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.backend.split.SplitBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.MemoryBackend;
import io.actd.protocol.ServerVersion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Compressed values reach the receiver's files as they are. */
class CompressedTransferTest {
    private static final int ALL = Integer.MAX_VALUE;
    private static final int REVISIONS = 400;
    private static final int VALUE_BYTES = 4000;

    private final Environment environment =
            new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
    private Backend sender;

    @TempDir
    Path directory;

    /** Nine of ten values shrink to a tenth. */
    @BeforeEach
    void fillSender() throws IOException {
        sender = open("sender");
        var version = new WriteBatch();
        version.put(Bucket.CLUSTER, SplitBackend.CLUSTER_VERSION, RecordCodec.utf8(ServerVersion.CURRENT.toString()));
        sender.write(version, true);
        var random = new SplittableRandom(1);
        var batch = new WriteBatch();
        for (int main = 1; main <= REVISIONS; main++) {
            var value = new byte[VALUE_BYTES];
            random.nextBytes(value);
            if (main % 10 > 0) Arrays.fill(value, VALUE_BYTES / 10, VALUE_BYTES, (byte) main);
            batch.put(Bucket.KEY, revision(main), value);
        }
        SampleStores.meta(batch, "consistent_index", 42);
        sender.write(batch, true);
    }

    @AfterEach
    void closeSender() {
        sender.close();
    }

    private Backend open(String name) throws IOException {
        return BackendFactory.NATIVE.open(Files.createDirectories(directory.resolve(name)), environment);
    }

    private static byte[] revision(long main) {
        return ByteBuffer.allocate(17).putLong(main).put((byte) '_').array();
    }

    /** Returns the bytes sent, and closes the receiver. */
    private long transfer(Backend receiver, int maxChunks) {
        try (var encoder = new SnapshotEncoder(sender.view(), CLUSTER, 2048);
                var restorer = new SnapshotRestorer(receiver, environment, CLUSTER, encoder.metadata())) {
            encoder.keepCompression();
            long bytes = 0;
            for (int chunks = 1; ; chunks++) {
                var chunk = encoder.next();
                bytes += chunk.bytes().length;
                restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
                if (chunk.last() || chunks == maxChunks) return bytes;
            }
        }
    }

    private List<Path> blobFiles(String store) throws IOException {
        try (var files = Files.list(directory.resolve(store).resolve("blobs"))) {
            return files.toList();
        }
    }

    private void assertReceiverEqualsSender() throws IOException {
        try (var received = open("receiver")) {
            assertEquals(SampleStores.records(sender), SampleStores.records(received));
        }
    }

    @Test
    void wholeTransfer_sendsAndStoresFarLessThanTheValues() throws IOException {
        long sentBytes = transfer(open("receiver"), ALL);
        assertReceiverEqualsSender();
        long storedBytes = 0;
        for (var file : blobFiles("receiver")) storedBytes += Files.size(file);
        assertTrue(sentBytes < REVISIONS * VALUE_BYTES / 4, sentBytes + " bytes were sent");
        assertTrue(storedBytes < REVISIONS * VALUE_BYTES / 4, storedBytes + " bytes were stored");
    }

    @Test
    void encoderForAnEarlierRelease_sendsTheWholeValues() {
        long bytes = SampleStores.chunks(sender, 2048).stream()
                .mapToLong(chunk -> chunk.bytes().length)
                .sum();
        assertTrue(bytes > REVISIONS * VALUE_BYTES, bytes + " bytes were sent");
    }

    @Test
    void receiverWithoutCompression_getsTheValues() {
        var receiver = new MemoryBackend();
        transfer(receiver, ALL);
        receiver.reopen();
        assertEquals(SampleStores.records(sender), SampleStores.records(receiver));
    }

    @Test
    void resumedAfterACompaction_comparesWhatItKept() throws IOException {
        transfer(open("receiver"), 100);
        var compaction = new WriteBatch();
        for (int main = 1; main < 100; main += 2) compaction.delete(Bucket.KEY, revision(main));
        sender.write(compaction, true);
        transfer(open("receiver"), ALL);
        assertReceiverEqualsSender();
    }

    @Test
    void resumedFromASenderWithAnotherValue_isRejected() throws IOException {
        transfer(open("receiver"), 100);
        var change = new WriteBatch();
        change.put(Bucket.KEY, revision(5), new byte[VALUE_BYTES]);
        sender.write(change, true);
        var receiver = open("receiver");
        assertThrows(CorruptSnapshotException.class, () -> transfer(receiver, ALL));
    }

    @Test
    void senderHasADamagedBlock_sendsNoCompleteStore() throws IOException {
        var file = blobFiles("sender").getFirst();
        var bytes = Files.readAllBytes(file);
        Arrays.fill(bytes, 100, 110, (byte) 0);
        Files.write(file, bytes);
        var receiver = open("receiver");
        assertThrows(CorruptStoreException.class, () -> transfer(receiver, ALL));
        try (var received = open("receiver")) {
            assertFalse(SampleStores.isComplete(received));
        }
    }
}
