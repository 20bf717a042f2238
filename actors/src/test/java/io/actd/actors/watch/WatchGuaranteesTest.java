package io.actd.actors.watch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.actd.persistence.mvcc.index.KeyRange;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares random writes, compactions, snapshots, watches and slow readers with the full record of all writes. The seed
 * decides the choices but not the timing of threads, so the same seed may run differently. All limits are small, so
 * that watches fall behind all the time.
 */
class WatchGuaranteesTest {
    private static final WatchSettings TIGHT = new WatchSettings(
            WatchFixture.PROGRESS,
            new WatchSettings.LiveLimit(3, 2000),
            new WatchSettings.QueueLimit(4, 2000),
            new WatchSettings.BufferLimit(5, 2000),
            new WatchSettings.PageLimit(7, 1500),
            new WatchSettings.ResponseLimits(600, 500, Integer.MAX_VALUE),
            WatchFixture.waiting(20_000));

    private static final int STEPS = 1500;
    private static final int MAX_STEPS = 200 * STEPS;
    private static final int MIN_EVENTS = 100;

    static List<Long> seeds() {
        var seed = Long.getLong("actd.seed");
        return seed != null ? List.of(seed) : List.of(1L, 2L, 3L, 4L, 5L);
    }

    @ParameterizedTest(name = "replay with -Dactd.seed={0}")
    @MethodSource("seeds")
    void randomFaults_everyGuaranteeHolds(long seed) {
        try (ExecutorService disk = Executors.newSingleThreadExecutor();
                var fixture = new WatchFixture(TIGHT, disk)) {
            var run = new Run(fixture, new SplittableRandom(seed));
            for (int step = 0; step < STEPS; step++) run.step();
            // If the actors get little CPU time, most watches end before their first event.
            for (int step = STEPS; step < MAX_STEPS && !run.hasSeenEnough(); step++) run.step();
            run.finish();
        }
    }

    private static final class Run {
        private final WatchFixture fixture;
        private final SplittableRandom random;
        private final EventLog writes = new EventLog();
        private final List<VerifyingWatchClient> clients = new ArrayList<>();
        private long compacted;

        Run(WatchFixture fixture, SplittableRandom random) {
            this.fixture = fixture;
            this.random = random;
            for (int i = 0; i < 4; i++) clients.add(new VerifyingWatchClient(fixture.open(), writes));
        }

        void step() {
            var client = clients.get(random.nextInt(clients.size()));
            switch (random.nextInt(40)) {
                case 0, 1, 2 -> client.create(watch());
                case 3 -> client.cancelOne(random);
                case 4 -> client.client.stopReading();
                case 5, 6 -> client.client.startReading();
                case 7, 8 -> client.client.readOnce();
                case 9, 10 -> client.client.requestProgress();
                case 11 -> compact();
                case 12 -> fixture.holdBack();
                case 13, 14 -> fixture.publish();
                case 15 -> restore();
                case 16 -> replace(client);
                case 17 -> client.client.tell(new WatchStream.ProgressTick());
                case 18, 19, 20, 21 -> client.check();
                default -> write();
            }
        }

        private void write() {
            var keys = new HashSet<ByteString>();
            fixture.write(txn -> {
                int changes = 1 + random.nextInt(3);
                for (int i = 0; i < changes; i++) {
                    var key = key();
                    // Each key at most once in a revision, as the API requires of a txn (spec TX-4).
                    if (!keys.add(key)) continue;
                    if (random.nextInt(3) == 0) txn.delete(KeyRange.of(key, ByteString.EMPTY));
                    else txn.put(key, WatchFixture.bytes("v" + random.nextInt(1000)), 0);
                }
            });
            if (fixture.lastWrite != null) writes.add(fixture.lastWrite.revision(), fixture.lastWrite.events());
        }

        private void compact() {
            long to = fixture.store.revision() - random.nextInt(60);
            if (to <= compacted || to < 1 || random.nextInt(3) > 0) return;
            compacted = to;
            writes.compacted(to);
            fixture.compact(to);
            fixture.removeCompacted();
        }

        private void restore() {
            fixture.holdBack();
            for (int i = random.nextInt(5); i > 0; i--) write();
            fixture.restore();
        }

        /** Disconnects the client, and resumes its watches after the events that they had seen (spec W-30). */
        private void replace(VerifyingWatchClient client) {
            client.client.close();
            client.check();
            var again = new VerifyingWatchClient(fixture.open(), writes);
            clients.set(clients.indexOf(client), again);
            client.resumed().forEach(again::create);
        }

        private ByteString key() {
            return WatchFixture.bytes("" + (char) ('a' + random.nextInt(6)));
        }

        private WatchCreateRequest.Builder watch() {
            var create = WatchCreateRequest.newBuilder()
                    .setKey(key())
                    .setPrevKv(random.nextBoolean())
                    .setProgressNotify(random.nextInt(3) == 0)
                    .setFragment(random.nextInt(3) == 0);
            switch (random.nextInt(3)) {
                case 0 -> create.setRangeEnd(WatchFixture.bytes("\0"));
                case 1 -> create.setRangeEnd(WatchFixture.bytes("z"));
                default -> {}
            }
            if (random.nextInt(4) == 0) create.addFilters(FilterType.NOPUT);
            if (random.nextInt(4) == 0) create.addFilters(FilterType.NODELETE);
            if (random.nextInt(3) > 0) {
                create.setStartRevision(Math.max(0, fixture.store.revision() + 10 - random.nextInt(100)));
            }
            return create;
        }

        boolean hasSeenEnough() {
            return writes.checkedEvents() > MIN_EVENTS;
        }

        /** Lets all clients read again. Then all of them must get all their events. */
        void finish() {
            fixture.publish();
            clients.forEach(client -> client.client.startReading());
            long last = fixture.store.revision();
            fixture.await(() -> {
                clients.forEach(VerifyingWatchClient::check);
                return clients.stream().allMatch(client -> client.isCompleteTo(last));
            });
            fixture.await(() -> fixture.counts.slow == 0);
            clients.forEach(client -> {
                client.client.requestProgress();
                client.create(WatchCreateRequest.newBuilder()
                        .setStartRevision(-1)); // its response follows the progress notification
                fixture.await(() -> {
                    client.check();
                    return client.isCompleteTo(last);
                });
                assertEquals(client.expectsProgress(last), client.lastManualProgress() == last);
            });
            clients.forEach(client -> client.client.close());
            fixture.awaitCounts(0, 0, 0);
            assertTrue(hasSeenEnough(), () -> "only " + writes.checkedEvents() + " events were seen");
        }
    }
}
