package io.actd.statemachine.snapshot;

import static io.actd.statemachine.snapshot.SampleStores.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.split.BackendFactory;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.Failpoints;
import io.actd.persistence.environment.SystemDisk;
import io.actd.persistence.testkit.MemoryBackend;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A transfer that continues in the store of an interrupted one yields exactly the sender's store, or fails. */
class ResumedTransferTest {
    private static final int ALL = Integer.MAX_VALUE;

    private final Environment environment =
            new Environment(Clock.system(), new SystemDisk(), new SplittableRandom(1), new Failpoints());
    private final MemoryBackend sender = new MemoryBackend();

    @TempDir
    Path directory;

    /** The sender has the even revisions from 2 to 200, in about 100 chunks, of which 90 have arrived. */
    @BeforeEach
    void interruptTransfer() {
        change(batch -> {
            for (int main = 2; main <= 200; main += 2) batch.put(Bucket.KEY, revision(main), value(main));
            batch.put(Bucket.ALARM, value(1), value(1));
            SampleStores.meta(batch, "consistent_index", 42);
        });
        transfer(90, true);
    }

    private static byte[] revision(long main) {
        return ByteBuffer.allocate(17).putLong(main).put((byte) '_').array();
    }

    private static byte[] value(long seed) {
        var value = new byte[2000];
        new SplittableRandom(seed).nextBytes(value);
        return value;
    }

    private void change(Consumer<WriteBatch> changes) {
        var batch = new WriteBatch();
        changes.accept(batch);
        sender.write(batch, true);
    }

    private Backend received() {
        return BackendFactory.NATIVE.open(directory, environment);
    }

    /** Returns the number of chunks sent. */
    private int transfer(int maxChunks, boolean sendsDigests) {
        try (var encoder = new SnapshotEncoder(sender.view(), CLUSTER, 2048);
                var restorer = new SnapshotRestorer(received(), environment, CLUSTER, encoder.metadata())) {
            for (int chunks = 1; ; chunks++) {
                var chunk = encoder.next();
                restorer.add(ByteBuffer.wrap(chunk.bytes()), chunk.last());
                if (sendsDigests && restorer.resumeAfter() != null) encoder.resumeAfter(restorer.resumeAfter());
                if (chunk.last() || chunks == maxChunks) return chunks;
            }
        }
    }

    private void assertEqualStores() {
        try (var store = received()) {
            assertEquals(SampleStores.records(sender), SampleStores.records(store));
        }
    }

    private void assertRejected() {
        assertThrows(CorruptSnapshotException.class, () -> transfer(ALL, true));
        try (var store = received()) {
            assertFalse(SampleStores.isComplete(store));
        }
    }

    /** A sender sends values instead of digests until it learns what the receiver has kept. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void senderHasCompacted_deletedRecordsDoNotSurvive(boolean sendsDigests) {
        change(batch -> {
            for (int main = 2; main <= 190; main += 2) {
                if (main % 10 != 0 || main > 100) batch.delete(Bucket.KEY, revision(main));
            }
            batch.delete(Bucket.ALARM, value(1));
        });
        transfer(ALL, sendsDigests);
        assertEqualStores();
    }

    @Test
    void interruptedAgain_sendsOnlyTheMissingValues() {
        transfer(3, true);
        int chunks = transfer(ALL, true);
        assertTrue(chunks < 40, () -> chunks + " chunks");
        assertEqualStores();
    }

    @Test
    void completeStore_isIncompleteUntilTheLaterSnapshotHasArrived() {
        transfer(ALL, true);
        change(batch -> batch.put(Bucket.KEY, revision(201), value(201)));
        transfer(1, true);
        try (var store = received()) {
            assertFalse(SampleStores.isComplete(store));
        }
        transfer(ALL, true);
        assertEqualStores();
    }

    @Test
    void senderHasAnotherValue_isRejected() {
        change(batch -> batch.put(Bucket.KEY, revision(50), value(51)));
        assertRejected();
    }

    @Test
    void senderHasARevisionThatTheFirstHadCompacted_isRejected() {
        change(batch -> batch.put(Bucket.KEY, revision(51), value(51)));
        assertRejected();
    }

    @Test
    void senderLacksTheNewestRevisions_isRejected() {
        change(batch -> {
            for (int main = 100; main <= 200; main += 2) batch.delete(Bucket.KEY, revision(main));
        });
        assertRejected();
    }
}
