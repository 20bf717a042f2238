package io.actd.simulation.client;

import com.google.protobuf.ByteString;
import io.actd.simulation.client.WatchState.Filter;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.RunQueue;
import io.actd.testkit.check.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/** All watches of a simulation, several on each stream: one that records all changes, and random others. */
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
     * @param streams number of streams; the recording watch is on the first
     * @param onViolation gets broken promises
     */
    public WatchWorkload(
            int streams,
            List<Host> hosts,
            Recorder recorder,
            RunQueue queue,
            SplittableRandom random,
            Consumer<String> onViolation) {
        this.recorder = recorder;
        this.random = random;
        this.log = new WatchState(new Filter(KeyRange.ZERO, KeyRange.ZERO, true, true, false), 1, recorder);
        for (int i = 0; i < streams; i++) {
            boolean withLog = i == 0;
            var randomWatches = randomWatches(1 + random.nextInt(MAX_WATCHES_PER_STREAM));
            if (withLog) randomWatches.set(0, log);
            long maxReadNanos = withLog || random.nextInt(3) > 0 ? 0 : SLOW_NANOS;
            clients.add(
                    new WatchClient("w" + i, randomWatches, maxReadNanos, hosts, queue, random.split(), onViolation));
        }
    }

    private List<WatchState> randomWatches(int number) {
        var randomWatches = new ArrayList<WatchState>();
        for (int i = 0; i < number; i++)
            randomWatches.add(new WatchState(randomFilter(), randomStartRevision(), recorder));
        return randomWatches;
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

    /** The first revision of a watch: "from now on", the beginning, or a future revision. */
    private long randomStartRevision() {
        int drawn = random.nextInt(3);
        return drawn < 2 ? drawn : 2 + random.nextInt(FUTURE_REVISIONS);
    }

    /** The recording watch, which has all changes from the beginning. */
    public WatchState log() {
        return log;
    }

    /** The violations for watches that have not received all their changes: no watch may stay silent for ever. */
    public List<String> livenessViolations() {
        var events = log.events();
        return clients.stream()
                .flatMap(client -> client.incompleteWatches(events).stream())
                .map(watch -> "LIVENESS long after everything healed nothing comes of " + watch)
                .toList();
    }

    /** Cancels and recreates no more watches, so that each must receive its changes by itself. */
    public void stopCancelling() {
        clients.forEach(WatchClient::stopCancelling);
    }

    public void start() {
        clients.forEach(WatchClient::start);
    }

    /** Ends all watches and gives their records to the recorder. */
    public void stop() {
        clients.forEach(WatchClient::stop);
    }
}
