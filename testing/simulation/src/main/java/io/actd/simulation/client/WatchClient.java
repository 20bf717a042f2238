package io.actd.simulation.client;

import io.actd.protocol.api.WatchProgressRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.requests.ClientType;
import io.actd.simulation.cluster.Host;
import io.actd.simulation.scheduler.VirtualProcess;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * Keeps several watches on one stream, and reconnects to a random member when the stream breaks. At random intervals it
 * requests progress, and cancels and recreates a watch, with an id chosen either by itself or by the member.
 */
public final class WatchClient {
    private static final long RECONNECT_NANOS = 200_000_000;
    private static final long PROGRESS_REQUEST_NANOS = 4_000_000_000L;
    private static final long CANCEL_NANOS = 6_000_000_000L;
    private static final long RETRY_NANOS = 500_000_000;
    private static final long FAST_READ_NANOS = 200_000;
    /** Few ids, so that a chosen id is sometimes in use already. */
    private static final int CLIENT_CHOSEN_IDS = 6;

    private static final WatchRequest PROGRESS_REQUEST = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    private final String name;
    private final List<WatchState> watchStates;
    private final Client.Context context;
    private final SplittableRandom random;
    private final VirtualProcess process;
    private final long maxReadNanos;
    private OpenWatches watches = new OpenWatches();
    private @Nullable WatchConnection connection;
    private boolean cancels = true;
    private boolean stopped;

    /**
     * Creates a stopped client.
     *
     * @param maxReadNanos the maximum time to read one batch; 0 for a fast reader
     */
    public WatchClient(String name, List<WatchState> watchStates, long maxReadNanos, Client.Context context) {
        this.name = name;
        this.watchStates = List.copyOf(watchStates);
        this.maxReadNanos = maxReadNanos;
        this.context = context;
        this.random = context.random().split();
        this.process = new VirtualProcess(name, context.queue(), 1);
    }

    /** Connects, and reconnects whenever the stream breaks. */
    public void start() {
        if (stopped) return;
        process.after(random.nextLong(RECONNECT_NANOS), "reconnect", () -> {
            if (!stopped) connect(context.randomHost(random));
        });
    }

    /** Reads fast, and cancels no more watches, so that recreating a watch cannot hide that the member lost it. */
    void stopCancelling() {
        cancels = false;
    }

    /** Closes the stream and passes the recordings of its watches to the recorder. */
    public void stop() {
        stopped = true;
        var open = connection;
        if (open != null) open.close();
        watchStates.forEach(WatchState::finishRecording);
    }

    /** Returns the watches that have not yet received all matching events of {@code log}. */
    List<WatchState> incompleteWatches(List<Event> log) {
        return watchStates.stream().filter(watch -> watch.isMissingEvents(log)).toList();
    }

    private void connect(Host host) {
        var opened = new WatchConnection(
                host, process, this::readNanos, this::onResponse, this::start, context.onViolation());
        connection = opened;
        watches = new OpenWatches();
        opened.open(random.nextBoolean() ? ClientType.ACTD : ClientType.OTHER);
        for (var watch : watchStates) create(opened, watch);
        repeatRandomly(opened, PROGRESS_REQUEST_NANOS, "progress", () -> opened.send(PROGRESS_REQUEST));
        repeatRandomly(opened, CANCEL_NANOS, "cancel", () -> cancel(opened));
    }

    private long readNanos() {
        return maxReadNanos == 0 || !cancels ? FAST_READ_NANOS : random.nextLong(maxReadNanos);
    }

    /** Repeats an action at random times as long as the connection exists. */
    private void repeatRandomly(WatchConnection stream, long nanos, String label, Runnable action) {
        process.after(random.nextLong(nanos), label, () -> {
            if (stream.isClosed()) return;
            action.run();
            repeatRandomly(stream, nanos, label, action);
        });
    }

    private void create(WatchConnection stream, WatchState watch) {
        if (stream.isClosed()) return;
        long id = random.nextBoolean() ? OpenWatches.ANY_ID : 1 + random.nextInt(CLIENT_CHOSEN_IDS);
        stream.send(watches.create(watch, id));
    }

    private void cancel(WatchConnection stream) {
        var ids = watches.ids();
        if (ids.isEmpty() || !cancels) return;
        stream.send(watches.cancel(ids.get(random.nextInt(ids.size()))));
    }

    private void onResponse(WatchResponse response) {
        Recorder.trace(context.queue(), name, response);
        var violation = watches.onResponse(response);
        if (!violation.isEmpty()) context.onViolation().accept(violation);
        var stream = Objects.requireNonNull(connection);
        for (var closed : watches.drainClosed()) {
            process.after(random.nextLong(RETRY_NANOS), "again", () -> create(stream, closed));
        }
    }
}
