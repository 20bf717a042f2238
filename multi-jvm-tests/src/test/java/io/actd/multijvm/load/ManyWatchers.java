package io.actd.multijvm.load;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * Many watchers of a few keys at all members, and a client that puts these keys at a fixed rate. Some watchers can stop
 * reading for a while. Each watcher must see every version of its key once and in order (track record W12).
 */
public final class ManyWatchers implements AutoCloseable {
    private static final int KEYS = 100;
    private static final int WATCHES_A_STREAM = 10;
    private static final int STREAMS_A_CONNECTION = 50;
    private static final int PUTS_A_SECOND = 50;
    /** Every fifth put is on the key of the watchers that can stop reading. */
    private static final int HOT = 5;

    private static final int IN_FLIGHT = 500;
    private static final int MAX_ATTEMPTS = 20;
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final ByteString HOT_KEY = EtcdClient.bytes("watchers/hot");

    private final List<? extends ServerEndpoint> servers;
    private final EtcdClient writer;
    private final List<EtcdClient> connections = new ArrayList<>();
    private final List<Stream> readers = new ArrayList<>();
    private final List<Stream> stoppers = new ArrayList<>();
    private final AtomicInteger created = new AtomicInteger();
    private final Queue<String> problems = new ConcurrentLinkedQueue<>();
    private volatile boolean stopped;
    private volatile boolean closing;

    /** Creates the watchers, of which {@code stopping} can stop reading; returns once all watches exist. */
    public ManyWatchers(List<? extends ServerEndpoint> servers, int watchers, int stopping) {
        this.servers = servers;
        this.writer = servers.get(0).connect();
        for (int first = 0; first < watchers - stopping; first += WATCHES_A_STREAM) {
            List<ByteString> keys = new ArrayList<>();
            for (int i = first; i < Math.min(first + WATCHES_A_STREAM, watchers - stopping); i++) {
                keys.add(key(i));
            }
            readers.add(new Stream(connection(readers.size()), keys, false));
        }
        connections.add(servers.get(0).connect()); // watchers that stop reading have their own connections
        for (int i = 0; i < stopping; i++) {
            stoppers.add(new Stream(connection(i), List.of(HOT_KEY), true));
        }
        Await.until(watchers + " watches", TIMEOUT, () -> created.get() == watchers || !problems.isEmpty());
    }

    private static ByteString key(int number) {
        return EtcdClient.bytes("watchers/" + number % KEYS);
    }

    private EtcdClient connection(int stream) {
        if (stream % STREAMS_A_CONNECTION == 0) {
            connections.add(servers.get(connections.size() % servers.size()).connect());
        }
        return connections.getLast();
    }

    /** Makes fifty puts a second for this time; returns when all have completed. */
    public void putFor(Duration time) {
        Semaphore window = new Semaphore(IN_FLIGHT);
        long period = 1_000_000_000L / PUTS_A_SECOND;
        long startNanos = System.nanoTime();
        for (int i = 0; i * period < time.toNanos(); i++) {
            while (System.nanoTime() < startNanos + i * period) {
                LockSupport.parkNanos(startNanos + i * period - System.nanoTime());
            }
            window.acquireUninterruptibly();
            put(i % HOT == 0 ? HOT_KEY : key(i), window, 1);
        }
        window.acquireUninterruptibly(IN_FLIGHT);
    }

    /** Puts the key. Tries again after a failure, as in an election; each successful attempt makes a new version. */
    private void put(ByteString key, Semaphore window, int attempt) {
        PutRequest request = PutRequest.newBuilder()
                .setKey(key)
                .setValue(EtcdClient.bytes(String.format(Locale.ROOT, "%0200d", System.nanoTime())))
                .build();
        Futures.addCallback(
                writer.sendWhenReady(KVGrpc.getPutMethod(), request),
                new FutureCallback<PutResponse>() {
                    @Override
                    public void onSuccess(PutResponse response) {
                        window.release();
                    }

                    @Override
                    public void onFailure(Throwable failure) {
                        if (attempt < MAX_ATTEMPTS) {
                            put(key, window, attempt + 1);
                            return;
                        }
                        problems.add("put: " + failure);
                        window.release();
                    }
                },
                MoreExecutors.directExecutor());
    }

    /** Makes the watchers that can stop reading do so. */
    public void stopReading() {
        stopped = true;
    }

    /** Makes the stopped watchers read again; returns when every watcher has seen all events. */
    public void resumeReading() {
        Map<ByteString, Long> newest = Await.retry("all keys", TIMEOUT, () -> writer.all(0)).getKvsList().stream()
                .collect(Collectors.toMap(KeyValue::getKey, KeyValue::getVersion));
        if (stoppers.stream().anyMatch(stream -> stream.hasSeen(newest))) {
            problems.add("a stopped watcher kept reading");
        }
        stopped = false;
        stoppers.forEach(Stream::resumeReading);
        List<Stream> all = new ArrayList<>(readers);
        all.addAll(stoppers);
        for (Stream stream : all) {
            Await.until("all events on a stream", TIMEOUT, () -> !problems.isEmpty() || stream.hasSeen(newest));
        }
    }

    /** Describes each violation. */
    public List<String> problems() {
        return List.copyOf(problems);
    }

    @Override
    public void close() {
        closing = true;
        connections.forEach(EtcdClient::close);
        writer.close();
    }

    private final class Stream extends ClientCall.Listener<WatchResponse> {
        private final ClientCall<WatchRequest, WatchResponse> call;
        private final List<ByteString> keys;
        private final boolean stops;
        private final long[] versions; // last version seen by each watch; guarded by this
        private boolean waits; // guarded by this; has not asked for the next message

        Stream(EtcdClient connection, List<ByteString> keys, boolean stops) {
            this.keys = keys;
            this.stops = stops;
            this.versions = new long[keys.size()];
            call = connection.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
            call.start(this, new Metadata());
            call.request(1);
            for (int i = 0; i < keys.size(); i++) {
                call.sendMessage(WatchRequest.newBuilder()
                        .setCreateRequest(WatchCreateRequest.newBuilder()
                                .setKey(keys.get(i))
                                .setStartRevision(1)
                                .setWatchId(i + 1L))
                        .build());
            }
        }

        @Override
        public synchronized void onMessage(WatchResponse response) {
            if (response.getCreated()) {
                created.incrementAndGet();
            }
            if (response.getCanceled()) {
                problems.add("canceled: " + response.getCancelReason());
            }
            response.getEventsList().forEach(event -> see((int) response.getWatchId() - 1, event));
            waits = stops && stopped;
            if (!waits) {
                call.request(1);
            }
        }

        private void see(int watch, Event event) {
            long version = event.getKv().getVersion();
            if (!event.getKv().getKey().equals(keys.get(watch)) || version != versions[watch] + 1) {
                problems.add("version " + version + " of " + event.getKv().getKey() + " after " + versions[watch]
                        + " of " + keys.get(watch));
            }
            versions[watch] = version;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!closing) {
                problems.add("closed: " + status);
            }
        }

        synchronized void resumeReading() {
            if (waits) {
                waits = false;
                call.request(1);
            }
        }

        synchronized boolean hasSeen(Map<ByteString, Long> newest) {
            for (int i = 0; i < versions.length; i++) {
                if (versions[i] < newest.getOrDefault(keys.get(i), 0L)) {
                    return false;
                }
            }
            return true;
        }
    }
}
