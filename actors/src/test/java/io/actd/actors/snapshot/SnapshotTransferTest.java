package io.actd.actors.snapshot;

import static io.actd.actors.snapshot.SnapshotTransferFixture.FAST;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.testkit.TestSize;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends snapshots over a connection that loses, duplicates and corrupts messages. */
class SnapshotTransferTest {
    @Test
    void healthyNetwork_snapshotIsDeliveredAndInstalled() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            var metadata = fixture.write(300);
            fixture.begin();
            var result = fixture.awaitFinished();
            assertTrue(result.delivered());
            assertEquals(metadata, result.metadata());
            fixture.assertInstalls(metadata);
            fixture.awaitReported(
                    "sending to 2", "receiving from 1", "received from 1", "sent to 2"); // operations.md §8.3
        }
    }

    @Test
    void longTransfer_neverExceedsWindow() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            var sent = new AtomicLong(-1);
            var wanted = new AtomicLong();
            var maxInFlight = new AtomicLong();
            fixture.injectFaults(message -> {
                if (message instanceof SnapshotChunk chunk) sent.accumulateAndGet(chunk.seq(), Math::max);
                if (message instanceof PeerMessage.Protobuf ack
                        && ack.envelope().hasSnapshotAck()) {
                    wanted.accumulateAndGet(ack.envelope().getSnapshotAck().getNextSeq(), Math::max);
                }
                maxInFlight.accumulateAndGet(sent.get() + 1 - wanted.get(), Math::max);
                return List.of(message);
            });
            fixture.write(300);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            assertTrue(maxInFlight.get() <= FAST.windowChunks(), () -> "window " + maxInFlight);
        }
    }

    /** Otherwise a receiver that is busy for half a minute would queue thirty windows. */
    @Test
    void receiverSilent_onlyOneChunkIsResentAtATime() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            var dropped = fixture.kit.createTestProbe(Long.class);
            fixture.injectFaults(message -> {
                if (!(message instanceof SnapshotChunk chunk) || chunk.seq() < 20) return List.of(message);
                dropped.ref().tell(chunk.seq());
                return List.of();
            });
            fixture.write(300);
            fixture.begin();
            assertEquals(
                    List.of(20L, 20L, 20L), dropped.receiveSeveralMessages(15).subList(12, 15));
        }
    }

    static IntStream seeds() {
        return IntStream.rangeClosed(1, TestSize.of(2, 6));
    }

    // §7: a snapshot is sent in chunks, in order.
    @ParameterizedTest
    @MethodSource("seeds")
    void messagesLostAndDuplicated_snapshotIsDelivered(int seed) throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            var random = new Random(seed);
            fixture.injectFaults(message -> {
                synchronized (random) {
                    return Collections.nCopies(random.nextInt(10) < 2 ? 0 : 1 + random.nextInt(2), message);
                }
            });
            var metadata = fixture.write(100);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            fixture.assertInstalls(metadata);
        }
    }

    @Test
    void corruptChunk_failsTransferAndLeavesNoFiles() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            fixture.injectFaults(onChunk(5, chunk -> {
                var bytes = chunk.bytes().toByteArray();
                bytes[17] ^= 4;
                return List.of(withBytes(chunk, bytes));
            }));
            var metadata = fixture.write(100);
            fixture.begin();
            assertFalse(fixture.awaitFinished().delivered());
            assertInstanceOf(SnapshotReceiver.Unavailable.class, fixture.open(metadata));
            assertEquals(List.of("db"), fixture.directories());
            fixture.awaitReported("sending to 2", "receiving from 1", "not received from 1", "not sent to 2");

            fixture.injectFaults(List::of);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            fixture.assertInstalls(metadata);
        }
    }

    private static Function<PeerMessage, List<PeerMessage>> onChunk(
            long seq, Function<SnapshotChunk, List<PeerMessage>> then) {
        return message ->
                message instanceof SnapshotChunk chunk && chunk.seq() == seq ? then.apply(chunk) : List.of(message);
    }

    private static SnapshotChunk withBytes(SnapshotChunk c, byte[] bytes) {
        return new SnapshotChunk(
                c.from(),
                c.to(),
                c.transferId(),
                c.metadata(),
                c.seq(),
                c.last(),
                ByteString.copyFrom(bytes),
                c.totalBytes());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void receiverRestartsOrTimesOut_nextTransferSendsOnlyTheRest(boolean restarts) throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            fixture.write(40, 1000); // 210 chunks
            fixture.beginAndStallAt(180);
            if (restarts) fixture.restartReceiver();
            else fixture.timeOut();
            var chunks = new AtomicLong();
            fixture.injectFaults(message -> {
                if (message instanceof SnapshotChunk chunk && chunk.last()) chunks.set(chunk.seq() + 1);
                return List.of(message);
            });
            if (restarts) assertFalse(fixture.awaitFinished().delivered());
            var later = fixture.write(1);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            assertTrue(chunks.get() < 80, () -> chunks + " chunks");
            fixture.assertInstalls(later);
        }
    }

    @Test
    void senderRestarts_newTransferReplacesOld() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            var first = new ArrayList<SnapshotChunk>();
            fixture.injectFaults(message -> {
                if (message instanceof SnapshotChunk chunk && chunk.seq() < 3) first.add(chunk);
                return message instanceof SnapshotChunk chunk && chunk.seq() >= 9 ? List.of() : List.of(message);
            });
            fixture.write(100);
            fixture.begin();
            fixture.finished.expectNoMessage(Duration.ofMillis(100));
            fixture.stopAll();
            fixture.injectFaults(List::of);
            var metadata = fixture.write(10);
            fixture.begin();
            first.forEach(fixture::deliver); // delayed
            assertTrue(fixture.awaitFinished().delivered());
            fixture.assertInstalls(metadata);
        }
    }

    @Test
    void backToBackTransfers_newerIsInstalled() throws IOException { // D18
        try (var fixture = new SnapshotTransferFixture()) {
            var older = fixture.write(100);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            var newer = fixture.write(10);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            assertInstanceOf(SnapshotReceiver.Unavailable.class, fixture.open(older));
            assertEquals(2, fixture.directories().size());
            fixture.assertInstalls(newer);
        }
    }

    @Test
    void newerTransferDuringInstallation_isReceivedAndInstalledNext() throws IOException { // D18
        try (var fixture = new SnapshotTransferFixture()) {
            var older = fixture.write(100);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            var opened = assertInstanceOf(SnapshotReceiver.Opened.class, fixture.open(older));
            var newer = fixture.write(10);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            fixture.follower.install(opened.snapshot().state()).close();
            fixture.assertInstalls(newer);
        }
    }

    @Test
    void snapshotAlreadyAvailable_isNotSentAgain() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            var metadata = fixture.write(200);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            var chunks = new AtomicInteger();
            fixture.injectFaults(message -> {
                if (message instanceof SnapshotChunk) chunks.incrementAndGet();
                return List.of(message);
            });
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            fixture.assertInstalls(metadata);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            assertTrue(chunks.get() <= 4 * FAST.windowChunks(), () -> chunks + " chunks");
        }
    }

    @Test
    @Tag("slow")
    void peerSilent_partialStoreIsKeptUntilTheFollowerHasCaughtUp() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            var metadata = fixture.write(100);
            fixture.beginAndStallAt(5);
            fixture.timeOut();
            fixture.awaitCleanUp();
            fixture.awaitReported("sending to 2", "receiving from 1", "not received from 1", "not sent to 2");
            assertInstanceOf(SnapshotReceiver.Unavailable.class, fixture.open(metadata));
            assertEquals(2, fixture.directories().size());
            fixture.catchUp();
            fixture.kit.createTestProbe().awaitAssert(Duration.ofSeconds(60), () -> {
                assertEquals(List.of("db"), fixture.directories());
                return null;
            });
        }
    }

    @Test
    void diskFull_transferFailsAndNextSucceeds() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            fixture.disk.onEveryOperation((operation, path) -> {
                if (path.toString().contains("db-")) throw new IOException("No space left on device");
            });
            var metadata = fixture.write(100);
            fixture.begin();
            assertFalse(fixture.awaitFinished().delivered());
            fixture.awaitReported("sending to 2", "receiving from 1", "not received from 1", "not sent to 2");
            fixture.disk.onEveryOperation((operation, path) -> {});
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            fixture.assertInstalls(metadata);
        }
    }

    @Test
    void followerCatchesUpFromLog_receivedSnapshotIsDeleted() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            var metadata = fixture.write(60);
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            fixture.catchUp();
            assertEquals(metadata, fixture.follower.snapshotMetadata());
            fixture.kit.createTestProbe().awaitAssert(Duration.ofSeconds(60), () -> {
                assertEquals(List.of("db"), fixture.directories());
                return null;
            });
        }
    }

    @Test
    void storeOutgrowsItsAnnouncedSize_isDeletedAndWaitsForTheRoomThatItTook() throws IOException {
        try (var fixture = new SnapshotTransferFixture()) {
            var metadata = fixture.write(100);
            fixture.spareBytes = () -> fixture.directories().size() > 1 ? -500 : 1_000_000;
            fixture.begin();
            fixture.finished.awaitAssert(Duration.ofSeconds(60), () -> {
                assertEquals(500, fixture.room.missingBytes());
                return null;
            });
            assertEquals(List.of("db"), fixture.directories());

            fixture.spareBytes = () -> 2_000_000;
            assertFalse(fixture.awaitFinished().delivered());
            fixture.begin();
            assertTrue(fixture.awaitFinished().delivered());
            fixture.assertInstalls(metadata);
        }
    }
}
