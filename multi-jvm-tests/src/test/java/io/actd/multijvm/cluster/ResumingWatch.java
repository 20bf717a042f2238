package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchCreateRequest.FilterType;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.TestSize;
import io.actd.testkit.check.History;
import io.actd.testkit.check.KeyRange;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * A watch that resumes at its next server, after the last event seen, whenever its connection breaks (spec W-30). If
 * the next events are compacted, it resumes at the compacted revision.
 */
final class ResumingWatch {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** Connections to a member that is down or starting take the processors that its start needs. */
    private static final boolean AWAITS_START = TestSize.of(true, false);

    private final List<ClusterMember> servers;
    private final WatchCreateRequest wanted;
    private final Consumer<Event> onEvent;
    private final List<Attempt> attempts = new ArrayList<>(); // guarded by itself
    private volatile long lastRevision;

    /**
     * The consumer gets each event as it comes, on the connection's thread.
     *
     * @param wanted the request, which must have a start revision
     */
    ResumingWatch(List<ClusterMember> servers, WatchCreateRequest wanted, Consumer<Event> onEvent) {
        this.servers = servers;
        this.wanted = wanted;
        this.lastRevision = wanted.getStartRevision() - 1;
        this.onEvent = onEvent;
    }

    /** Watches until stopped. */
    void run(BooleanSupplier stopped) {
        int failures = 0;
        for (int i = 0; !stopped.getAsBoolean(); i++) {
            ClusterMember server = servers.get(i % servers.size());
            if ((!AWAITS_START || server.hasStarted()) && watchAt(server, stopped)) failures = 0;
            RecordingClient.backOff(++failures);
        }
    }

    /** Watches until stopped or until the watch ends, and returns whether the server has responded. */
    private boolean watchAt(ClusterMember server, BooleanSupplier stopped) {
        try (EtcdClient connection = server.connect()) {
            Attempt attempt = new Attempt(lastRevision + 1);
            synchronized (attempts) {
                attempts.add(attempt);
            }
            attempt.run(connection, stopped);
            return !attempt.part().timedResponses().isEmpty();
        }
    }

    /** The newest revision up to which the watch is complete, by an event or a progress notification. */
    long lastRevision() {
        return lastRevision;
    }

    /** Waits until it has seen every event of this log that matches its request. */
    void awaitAllOf(List<Event> log) {
        long last = log.stream()
                .filter(event -> KeyRange.contains(
                        wanted.getKey(), wanted.getRangeEnd(), event.getKv().getKey()))
                .filter(event -> event.getType() == Event.EventType.PUT ? puts() : deletes())
                .mapToLong(event -> event.getKv().getModRevision())
                .max()
                .orElse(1);
        Await.until(
                "revision " + last + " on a watch of " + wanted.getKey().toStringUtf8() + " at "
                        + servers.stream().map(ClusterMember::identity).toList(),
                () -> lastRevision >= last);
    }

    private boolean puts() {
        return !wanted.getFiltersList().contains(FilterType.NOPUT);
    }

    private boolean deletes() {
        return !wanted.getFiltersList().contains(FilterType.NODELETE);
    }

    /** The responses on each connection, for the checker. Connections without a response are omitted. */
    List<History.Watch> parts() {
        synchronized (attempts) {
            return attempts.stream()
                    .map(Attempt::part)
                    .filter(part -> !part.timedResponses().isEmpty())
                    .toList();
        }
    }

    /** All events seen, in the order they came. */
    List<Event> events() {
        return parts().stream()
                .flatMap(part -> part.responses().stream())
                .flatMap(response -> response.getEventsList().stream())
                .toList();
    }

    /** One connection. */
    private final class Attempt extends ClientCall.Listener<WatchResponse> {
        private final long from;
        private final CountDownLatch over = new CountDownLatch(1);
        private final List<History.TimedResponse> responses = new ArrayList<>(); // guarded by itself
        private volatile boolean detached; // later responses are ignored

        Attempt(long from) {
            this.from = from;
        }

        void run(EtcdClient connection, BooleanSupplier stopped) {
            ClientCall<WatchRequest, WatchResponse> call =
                    connection.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
            call.start(this, new Metadata());
            call.request(Integer.MAX_VALUE);
            call.sendMessage(WatchRequest.newBuilder()
                    .setCreateRequest(wanted.toBuilder().setStartRevision(from))
                    .build());
            while (over.getCount() > 0 && !stopped.getAsBoolean()) LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            detach();
            call.cancel("watched enough", null);
        }

        private void detach() {
            synchronized (responses) {
                detached = true;
            }
        }

        @Override
        public void onMessage(WatchResponse response) {
            synchronized (responses) {
                if (detached) return;
                responses.add(new History.TimedResponse(System.nanoTime(), response));
                response.getEventsList().forEach(onEvent);
                if (response.getEventsCount() > 0) {
                    lastRevision = response.getEvents(response.getEventsCount() - 1)
                            .getKv()
                            .getModRevision();
                } else if (response.getCompactRevision() > 0) {
                    lastRevision = Math.max(lastRevision, response.getCompactRevision() - 1);
                } else if (!response.getCreated() && !response.getCanceled()) { // a progress notification
                    lastRevision = Math.max(lastRevision, response.getHeader().getRevision());
                }
                if (response.getCanceled()) over.countDown();
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            over.countDown();
        }

        History.Watch part() {
            synchronized (responses) {
                return new History.Watch(
                        wanted.getKey(), wanted.getRangeEnd(), from, puts(), deletes(), wanted.getPrevKv(), responses);
            }
        }
    }
}
