package io.actd.multijvm.measure;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.actd.multijvm.client.Await;
import io.actd.multijvm.client.EtcdClient;
import io.actd.multijvm.cluster.ClusterMember;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.PutResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;

/**
 * Makes one put at each member in each period, without waiting for earlier responses.
 *
 * <p>When a leader dies, a client that waits for responses would measure its own timeouts. The probe measures the
 * moment at which the cluster accepts writes again.
 */
final class WriteProbe implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** One acknowledged put. */
    private record Sample(long sentNanos, long doneNanos) {}

    private final List<EtcdClient> connections;
    private final long periodNanos;
    private final List<Sample> samples = new ArrayList<>(); // guarded by itself; ordered by response time
    private final Thread thread;
    private volatile boolean stopped;

    private WriteProbe(List<EtcdClient> connections, Duration period) {
        this.connections = connections;
        this.periodNanos = period.toNanos();
        this.thread = Thread.ofPlatform().daemon().name("probe").start(this::run);
    }

    static WriteProbe start(List<ClusterMember> members, Duration period) {
        return new WriteProbe(members.stream().map(ClusterMember::connect).toList(), period);
    }

    private void run() {
        long next = System.nanoTime();
        for (int i = 0; !stopped; i++) {
            for (EtcdClient connection : connections) {
                send(connection, i);
            }
            next += periodNanos;
            while (!stopped && System.nanoTime() < next) {
                LockSupport.parkNanos(next - System.nanoTime());
            }
        }
    }

    private void send(EtcdClient connection, int number) {
        PutRequest put = PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("probe"))
                .setValue(ByteString.copyFromUtf8(Integer.toString(number)))
                .build();
        long sent = System.nanoTime();
        Futures.addCallback(
                connection.send(KVGrpc.getPutMethod(), put),
                new FutureCallback<PutResponse>() {
                    @Override
                    public void onSuccess(PutResponse response) {
                        synchronized (samples) {
                            samples.add(new Sample(sent, System.nanoTime()));
                        }
                    }

                    @Override
                    public void onFailure(Throwable expectedNowAndThen) {
                        assert expectedNowAndThen != null;
                    }
                },
                MoreExecutors.directExecutor());
    }

    /** Waits for this many acknowledged puts from now on. */
    void awaitMore(int count) {
        int enough = count() + count;
        Await.until("the probe makes progress", TIMEOUT, () -> count() >= enough);
    }

    private int count() {
        synchronized (samples) {
            return samples.size();
        }
    }

    /** The time from that moment to the first acknowledgement of a put sent after it. */
    long awaitFirstSentSince(long nanos) {
        return Await.value("an acknowledged put", TIMEOUT, () -> {
            synchronized (samples) {
                return samples.stream()
                        .filter(sample -> sample.sentNanos() >= nanos)
                        .map(sample -> sample.doneNanos() - nanos)
                        .findFirst();
            }
        });
    }

    /** The longest time between two acknowledgements within these bounds. */
    long longestGap(long from, long to) {
        long longest = 0;
        long last = from;
        synchronized (samples) {
            for (Sample sample : samples) {
                if (sample.doneNanos() > from && sample.doneNanos() <= to) {
                    longest = Math.max(longest, sample.doneNanos() - last);
                    last = sample.doneNanos();
                }
            }
        }
        return Math.max(longest, to - last);
    }

    /** The latencies of the puts sent within these bounds. */
    LatencySeries latencies(long from, long to) {
        synchronized (samples) {
            return LatencySeries.ofNanos(samples.stream()
                    .filter(sample -> sample.sentNanos() >= from && sample.sentNanos() <= to)
                    .map(sample -> sample.doneNanos() - sample.sentNanos())
                    .toList());
        }
    }

    @Override
    public void close() {
        stopped = true;
        LockSupport.unpark(thread);
        try {
            thread.join();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        connections.forEach(EtcdClient::close);
    }
}
