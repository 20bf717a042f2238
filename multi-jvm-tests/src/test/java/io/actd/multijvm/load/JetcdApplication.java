package io.actd.multijvm.load;

import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.Certificates;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.watch.WatchResponse;
import io.grpc.stub.StreamObserver;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLException;

/**
 * Uses jetcd like an application: one client for all members writes, reads, watches all keys and holds leases. Its
 * responses are checked like those of the other clients.
 */
final class JetcdApplication {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(30);
    private static final Duration BETWEEN_RENEWALS = Duration.ofMillis(600);
    private static final long LONG_SECONDS = 10;
    private static final ByteSequence ALL = ByteSequence.from(new byte[] {0});

    private final JetcdWatchInterceptor interceptor = new JetcdWatchInterceptor();
    private final List<Seen> view = new ArrayList<>(); // guarded by itself
    private final AtomicInteger writes = new AtomicInteger();
    private final Client jetcd;
    private final HistoryRecorder recorder;
    private final BooleanSupplier stopped;
    private final long begin;
    private final long lease;
    private volatile boolean closing;

    /** Identifies an event. */
    private record Seen(long revision, ByteString key) {}

    /** Connects to these members, begins to watch, and keeps a lease alive. */
    JetcdApplication(List<URI> endpoints, HistoryRecorder recorder, BooleanSupplier stopped) {
        var builder = Client.builder().endpoints(endpoints).interceptor(interceptor);
        try {
            if (endpoints.getFirst().getScheme().equals("https")) builder.sslContext(Certificates::asRoot);
        } catch (SSLException e) {
            throw new UncheckedIOException(e);
        }
        this.jetcd = builder.build();
        this.recorder = recorder;
        this.stopped = stopped;
        this.lease = get(jetcd.getLeaseClient().grant(LONG_SECONDS)).getID();
        jetcd.getLeaseClient().keepAlive(lease, new KeepAlives());
        this.begin = get(jetcd.getKVClient().get(ALL)).getHeader().getRevision() + 1;
        watch(begin);
    }

    /**
     * Watches, and begins again when jetcd gives up. jetcd does that when a connection breaks during a send, because gRPC then
     * reports the status UNKNOWN.
     */
    private void watch(long from) {
        WatchOption everything =
                WatchOption.builder().withRange(ALL).withRevision(from).build();
        jetcd.getWatchClient().watch(ALL, everything, Watch.listener(this::take, broken -> {}, () -> {
            if (!closing) {
                watch(Math.max(begin, lastRevision() + 1));
            }
        }));
    }

    /** Starts writing, reading and holding leases, until stopped. */
    List<Thread> start(SplittableRandom random, LeaseRecorder leases) {
        JetcdCalls writer = new JetcdCalls(jetcd, recorder);
        RandomRequests written = new RandomRequests(writer.number(), random.split());
        JetcdCalls reader = new JetcdCalls(jetcd, recorder);
        RandomRequests read = new RandomRequests(reader.number(), random.split());
        JetcdCalls holder = new JetcdCalls(jetcd, recorder);
        JetcdLeases held = new JetcdLeases(jetcd.getLeaseClient(), holder, recorder, leases);
        return List.of(
                repeat("jetcd writer", () -> {
                    if (writer.put(
                            written.put().toBuilder().clearLease().clearPrevKv().build())) {
                        writes.incrementAndGet();
                    } else {
                        pause(PAUSE_AFTER_FAILURE);
                    }
                }),
                repeat("jetcd reader", () -> {
                    if (!reader.read(read.choose(8) == 0 ? read.all(false) : read.one(false))) {
                        pause(PAUSE_AFTER_FAILURE);
                    }
                }),
                repeat("jetcd lease holder", () -> held.holdOneLease(() -> pause(BETWEEN_RENEWALS))));
    }

    private Thread repeat(String name, Runnable step) {
        return Thread.ofPlatform().daemon().name(name).start(() -> {
            while (!stopped.getAsBoolean()) {
                step.run();
            }
        });
    }

    private void pause(Duration time) {
        long until = System.nanoTime() + time.toNanos();
        while (System.nanoTime() < until && !stopped.getAsBoolean()) {
            LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
        }
    }

    private void take(WatchResponse response) {
        synchronized (view) {
            response.getEvents().forEach(event -> {
                ByteString key = JetcdResponses.bytes(event.getKeyValue().getKey());
                view.add(new Seen(event.getKeyValue().getModRevision(), key));
            });
        }
    }

    /** Waits for this many further writes. */
    void awaitWrites(int count) {
        int before = writes.get();
        Await.until(count + " writes of jetcd", TIMEOUT, () -> writes.get() >= before + count);
    }

    /** Waits for the events of this revision, checks that the lease is still alive, and closes the client. */
    void finish(long revision) {
        Await.until("jetcd's event of revision " + revision, TIMEOUT, () -> lastRevision() >= revision);
        long remaining = get(jetcd.getLeaseClient().timeToLive(lease, LeaseOption.DEFAULT))
                .getTTL();
        if (remaining <= 0) {
            throw new AssertionError("the lease that jetcd keeps alive was lost: " + remaining);
        }
        closing = true;
        jetcd.close();
    }

    /** The revision of the last event that jetcd has delivered. */
    long lastRevision() {
        synchronized (view) {
            return view.isEmpty() ? 0 : view.get(view.size() - 1).revision();
        }
    }

    /** Each watch that jetcd has created, for the checker. */
    List<History.Watch> watched() {
        return interceptor.parts();
    }

    /** Describes the first difference between the events that jetcd delivered and those it asked for; empty if none. */
    List<String> problems(List<Event> log) {
        Set<Long> skipped = interceptor.skipped();
        long last = lastRevision();
        List<Seen> expected = log.stream()
                .map(event ->
                        new Seen(event.getKv().getModRevision(), event.getKv().getKey()))
                .filter(event -> event.revision() >= begin && event.revision() <= last)
                .filter(event -> !skipped.contains(event.revision()))
                .toList();
        System.out.printf(
                "jetcd: %d writes, %d events in %d parts, %d revisions it never asked for%n",
                writes.get(), expected.size(), interceptor.parts().size(), skipped.size());
        synchronized (view) {
            for (int i = 0; i < Math.min(view.size(), expected.size()); i++) {
                if (!view.get(i).equals(expected.get(i))) {
                    return List.of("jetcd's event %d is %s, not %s; it skipped %s"
                            .formatted(i, view.get(i), expected.get(i), skipped));
                }
            }
            return view.size() == expected.size()
                    ? List.of()
                    : List.of("jetcd delivered " + view.size() + " events, not " + expected.size());
        }
    }

    private static <T> T get(CompletableFuture<T> response) {
        try {
            return response.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException | InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Ignores errors, because jetcd reports each broken connection and then reconnects by itself. */
    private static final class KeepAlives implements StreamObserver<LeaseKeepAliveResponse> {
        @Override
        public void onNext(LeaseKeepAliveResponse renewed) {}

        @Override
        public void onError(Throwable connectionLost) {}

        @Override
        public void onCompleted() {}
    }
}
