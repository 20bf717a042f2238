package io.actd.actors.snapshot;

import static io.actd.actors.snapshot.SnapshotTransferFixture.FAST;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.actors.peer.PeerMessage;
import io.actd.actors.peer.PeerMessage.SnapshotAck;
import io.actd.actors.peer.PeerMessage.SnapshotChunk;
import io.actd.persistence.snapshot.StoreDirectories;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends a copy of the store over a connection that loses, repeats and damages messages. */
class SnapshotTransferTest {
    private static final SnapshotSettings IMPATIENT = new SnapshotSettings(
            200,
            4,
            1L << 40,
            Duration.ofSeconds(1),
            Duration.ofMillis(1),
            Duration.ofMillis(20),
            Duration.ofMillis(300));

    @Test
    void store_arrives_andIsInstalled() throws IOException {
        try (var environment = new SnapshotTransferFixture()) {
            var mark = environment.write(300);
            environment.begin();
            var end = environment.awaitEnd();
            assertTrue(end.delivered());
            assertEquals(mark, end.mark());
            environment.assertInstalls(mark);
            environment.awaitReported(
                    "sending to 2", "receiving from 1", "received from 1", "sent to 2"); // operations.md §8.3
        }
    }

    @Test
    void window_isNeverExceeded() throws IOException {
        try (var environment = new SnapshotTransferFixture()) {
            var sent = new AtomicLong(-1);
            var wanted = new AtomicLong();
            var most = new AtomicLong();
            environment.weather(message -> {
                if (message instanceof SnapshotChunk chunk) sent.accumulateAndGet(chunk.seq(), Math::max);
                if (message instanceof SnapshotAck ack) wanted.accumulateAndGet(ack.nextSeq(), Math::max);
                most.accumulateAndGet(sent.get() + 1 - wanted.get(), Math::max);
                return List.of(message);
            });
            environment.write(300);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            assertTrue(most.get() <= FAST.windowChunks(), () -> "window " + most);
        }
    }

    @Test
    void pace_isKept_butALargeStoreIsReadFaster() throws IOException {
        var slow = new SnapshotSettings(
                1000,
                4,
                100_000,
                Duration.ofSeconds(8),
                Duration.ofMillis(1),
                Duration.ofSeconds(1),
                Duration.ofSeconds(20));
        long second = 1_000_000_000;
        assertEquals(10_000_000, slow.nanosPerChunk(500, second));
        assertEquals(1_000_000, slow.nanosPerChunk(8_000_000, second));
        assertEquals(160_000_000, slow.nanosPerChunk(6_000, 0));
        assertEquals(47_500_000, slow.nanosPerChunk(6_000, 500_000));
        assertEquals(47_500_000, slow.nanosPerChunk(60, 50_000));
        assertEquals(10_000_000, slow.nanosPerChunk(60, 100_000));
        assertEquals(10_000_000, slow.nanosPerChunk(0, 0));
        try (var environment = new SnapshotTransferFixture(slow)) {
            environment.write(100);
            var chunks = new AtomicInteger();
            environment.weather(message -> {
                if (message instanceof SnapshotChunk) chunks.incrementAndGet();
                return List.of(message);
            });
            long begun = System.nanoTime();
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            long least = (chunks.get() - 1) * slow.nanosPerChunk(0, second);
            assertTrue(System.nanoTime() - begun >= least, () -> chunks + " chunks");
        }
    }

    /**
     * If clients write more during a transfer than the log may keep, the peer needs a faster second transfer to catch
     * up.
     */
    @Test
    void secondTransferRightAfterTheFirst_isNotPaced() throws IOException {
        var never = new SnapshotSettings(
                1000, 4, 1, Duration.ofDays(1), Duration.ofMillis(1), Duration.ofMillis(20), Duration.ofSeconds(20));
        try (var environment = new SnapshotTransferFixture(never)) {
            environment.write(2); // a chunk
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            var newer = environment.write(300);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            environment.assertInstalls(newer);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5, 6})
    void lossesAndRepetitions_changeNothing(int seed) throws IOException {
        try (var environment = new SnapshotTransferFixture()) {
            var random = new Random(seed);
            environment.weather(message -> {
                synchronized (random) {
                    return Collections.nCopies(random.nextInt(10) < 2 ? 0 : 1 + random.nextInt(2), message);
                }
            });
            var mark = environment.write(100);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            environment.assertInstalls(mark);
        }
    }

    @Test
    void bitFlippedOnTheWay_endsUndelivered_andLeavesNothing() throws IOException {
        try (var environment = new SnapshotTransferFixture()) {
            environment.weather(onChunk(5, chunk -> {
                var bytes = chunk.bytes().toByteArray();
                bytes[17] ^= 4;
                return List.of(withBytes(chunk, bytes));
            }));
            var mark = environment.write(100);
            environment.begin();
            assertFalse(environment.awaitEnd().delivered());
            assertInstanceOf(SnapshotReceiver.NotAtHand.class, environment.open(mark));
            assertEquals(List.of("db"), environment.directories());
            environment.awaitReported("sending to 2", "receiving from 1", "not received from 1", "not sent to 2");

            environment.weather(List::of);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            environment.assertInstalls(mark);
        }
    }

    private static Function<PeerMessage, List<PeerMessage>> onChunk(
            long seq, Function<SnapshotChunk, List<PeerMessage>> then) {
        return message ->
                message instanceof SnapshotChunk chunk && chunk.seq() == seq ? then.apply(chunk) : List.of(message);
    }

    private static SnapshotChunk withBytes(SnapshotChunk c, byte[] bytes) {
        return new SnapshotChunk(
                c.from(), c.to(), c.transferId(), c.mark(), c.seq(), c.last(), ByteString.copyFrom(bytes));
    }

    @Test
    void receiverStartedAnew_endsTheTransferSoon_andTheNextArrives() throws IOException {
        try (var environment = new SnapshotTransferFixture()) {
            var held = new AtomicBoolean(true);
            environment.weather(message -> {
                boolean late = message instanceof SnapshotChunk chunk && chunk.seq() >= 9;
                return late && held.get() ? List.of() : List.of(message);
            });
            var mark = environment.write(100);
            environment.begin();
            environment.ended.expectNoMessage(Duration.ofMillis(100));
            environment.restartReceiver();
            held.set(false);
            assertFalse(environment.awaitEnd().delivered());
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            environment.assertInstalls(mark);
        }
    }

    @Test
    void senderStartedAnew_itsNewTransferReplacesTheOld() throws IOException {
        try (var environment = new SnapshotTransferFixture()) {
            var first = new ArrayList<SnapshotChunk>();
            environment.weather(message -> {
                if (message instanceof SnapshotChunk chunk && chunk.seq() < 3) first.add(chunk);
                return message instanceof SnapshotChunk chunk && chunk.seq() >= 9 ? List.of() : List.of(message);
            });
            environment.write(100);
            environment.begin();
            environment.ended.expectNoMessage(Duration.ofMillis(100));
            environment.stopAll();
            environment.weather(List::of);
            var mark = environment.write(10);
            environment.begin();
            first.forEach(environment::deliver); // late
            assertTrue(environment.awaitEnd().delivered());
            environment.assertInstalls(mark);
        }
    }

    @Test
    void twoTransfersOnTheHeelsOfEachOther_theNewerIsInstalled() throws IOException { // D18
        try (var environment = new SnapshotTransferFixture()) {
            var older = environment.write(100);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            var newer = environment.write(10);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            assertInstanceOf(SnapshotReceiver.NotAtHand.class, environment.open(older));
            assertEquals(List.of("db", StoreDirectories.nameOf(newer.index())), environment.directories());
            environment.assertInstalls(newer);
        }
    }

    @Test
    void newerTransferDuringInstallation_isReceivedAndInstalledNext() throws IOException { // D18
        try (var environment = new SnapshotTransferFixture()) {
            var older = environment.write(100);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            var opened = assertInstanceOf(SnapshotReceiver.Opened.class, environment.open(older));
            var newer = environment.write(10);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            environment.follower.install(opened.store().state()).close();
            environment.assertInstalls(newer);
        }
    }

    @Test
    void whatIsAtHandAlready_isNotSentAgain() throws IOException {
        try (var environment = new SnapshotTransferFixture()) {
            var mark = environment.write(200);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            var chunks = new AtomicInteger();
            environment.weather(message -> {
                if (message instanceof SnapshotChunk) chunks.incrementAndGet();
                return List.of(message);
            });
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            environment.assertInstalls(mark);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            assertTrue(chunks.get() <= 4 * FAST.windowChunks(), () -> chunks + " chunks");
        }
    }

    @Test
    void peerSilent_endsUndelivered_andTheReceiverCleansUp() throws IOException {
        try (var environment = new SnapshotTransferFixture(IMPATIENT)) {
            environment.weather(message ->
                    message instanceof SnapshotChunk chunk && chunk.seq() > 4 ? List.of() : List.of(message));
            var mark = environment.write(100);
            environment.begin();
            assertFalse(environment.awaitEnd().delivered());
            environment.kit.createTestProbe().awaitAssert(Duration.ofSeconds(10), () -> {
                assertEquals(List.of("db"), environment.directories());
                return null;
            });
            assertInstanceOf(SnapshotReceiver.NotAtHand.class, environment.open(mark));
        }
    }

    @Test
    void diskFull_endsUndelivered_theMemberGoesOn() throws IOException {
        try (var environment = new SnapshotTransferFixture()) {
            environment.disk.onEveryOperation((operation, path) -> {
                if (path.toString().contains("db-")) throw new IOException("No space left on device");
            });
            var mark = environment.write(100);
            environment.begin();
            assertFalse(environment.awaitEnd().delivered());
            environment.awaitReported("sending to 2", "receiving from 1", "not received from 1", "not sent to 2");
            environment.disk.onEveryOperation((operation, path) -> {});
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            environment.assertInstalls(mark);
        }
    }

    @Test
    void caughtUpByItself_whatWasReceivedIsRemoved() throws IOException {
        try (var environment = new SnapshotTransferFixture()) {
            var mark = environment.write(60);
            environment.begin();
            assertTrue(environment.awaitEnd().delivered());
            environment.catchUp();
            assertEquals(mark, environment.follower.mark());
            environment.kit.createTestProbe().awaitAssert(Duration.ofSeconds(10), () -> {
                assertEquals(List.of("db"), environment.directories());
                return null;
            });
        }
    }
}
