package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import io.actd.simulation.client.WatchState.Filter;
import io.actd.testkit.check.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** All watches of a simulation, several per stream: one that records all events, and random others. */
public final class WatchWorkload {
    private static final int MAX_WATCHES_PER_STREAM = 4;
    private static final int KEYS = 12;
    private static final int FUTURE_REVISIONS = 200;
    private static final long SLOW_NANOS = 3_000_000_000L;

    private final Recorder recorder;
    private final SplittableRandom random;
    private final WatchState log;
    private final List<WatchClient> clients = new ArrayList<>();

    /**
     * Creates the watch clients.
     *
     * @param streams the number of streams; the recording watch is on the first
     */
    public WatchWorkload(int streams, Client.Context context) {
        this.recorder = context.recorder();
        this.random = context.random().split();
        this.log = new WatchState(new Filter(KeyRange.ZERO, KeyRange.ZERO, true, true, false), 1, recorder);
        for (int i = 0; i < streams; i++) {
            boolean withLog = i == 0;
            var watches = randomWatches(1 + random.nextInt(MAX_WATCHES_PER_STREAM));
            if (withLog) watches.set(0, log);
            long maxReadNanos = withLog || random.nextInt(3) > 0 ? 0 : SLOW_NANOS;
            clients.add(new WatchClient("w" + i, watches, maxReadNanos, context));
        }
    }

    private List<WatchState> randomWatches(int number) {
        var watches = new ArrayList<WatchState>();
        for (int i = 0; i < number; i++) watches.add(new WatchState(randomFilter(), randomStartRevision(), recorder));
        return watches;
    }

    private Filter randomFilter() {
        var key = ByteString.copyFromUtf8("k/" + (char) ('a' + random.nextInt(KEYS)));
        return switch (random.nextInt(5)) {
            case 0 -> new Filter(key, ByteString.EMPTY, true, true, true);
            case 1 -> new Filter(key, KeyRange.ZERO, true, false, true);
            case 2 -> new Filter(key, KeyRange.ZERO, false, true, true);
            case 3 -> new Filter(key, KeyRange.ZERO, true, true, false);
            default -> new Filter(KeyRange.ZERO, KeyRange.ZERO, true, true, random.nextBoolean());
        };
    }

    /** Picks "from now on", the first revision, or a future revision. */
    private long randomStartRevision() {
        int drawn = random.nextInt(3);
        return drawn < 2 ? drawn : 2 + random.nextInt(FUTURE_REVISIONS);
    }

    /** Returns the recording watch, which receives all events from the first revision on. */
    public WatchState log() {
        return log;
    }

    /** Returns a violation for each watch that has not received all its events: no watch may stall forever. */
    public List<String> livenessViolations() {
        var events = log.events();
        return clients.stream()
                .flatMap(client -> client.incompleteWatches(events).stream())
                .map(watch -> "LIVENESS events still missing after all faults healed: " + watch)
                .toList();
    }

    /** Stops cancelling and recreating watches, so that each existing watch must catch up. */
    public void stopCancelling() {
        clients.forEach(WatchClient::stopCancelling);
    }

    /** Connects all streams. */
    public void start() {
        clients.forEach(WatchClient::start);
    }

    /** Closes all watches and passes their recordings to the recorder. */
    public void stop() {
        clients.forEach(WatchClient::stop);
    }
}
