package io.actd.extensions.timeline;

import io.actd.protocol.extension.ClientLoad;
import java.util.concurrent.atomic.LongAdder;

/** What one client has used in one window. Thread-safe and lock-free. */
final class ClientCounters {
    /** Cost is expressed in bytes. As in the scheduler, any request costs as much as 4 KiB. */
    private static final long REQUEST_COST = 4 << 10;

    private static final long NANOS_PER_COST = 4;

    private final LongAdder requests = new LongAdder();
    private final LongAdder rejections = new LongAdder();
    private final LongAdder receivedBytes = new LongAdder();
    private final LongAdder sentBytes = new LongAdder();
    private final LongAdder queueNanos = new LongAdder();
    private final LongAdder busyNanos = new LongAdder();

    /** Counts a request message of this protobuf size. */
    void addRequest(long bytes) {
        requests.increment();
        receivedBytes.add(bytes);
    }

    /** Counts the protobuf size of a response, the time that it was queued, and the time that it occupied a thread. */
    void addResponse(long bytes, long queuedNanos, long threadNanos) {
        sentBytes.add(bytes);
        if (queuedNanos > 0) queueNanos.add(queuedNanos);
        if (threadNanos > 0) busyNanos.add(threadNanos);
    }

    /** Counts a call that failed because of overload, a rate limit or a quota. */
    void addRejection() {
        rejections.increment();
    }

    void add(ClientCounters other) {
        requests.add(other.requests.sum());
        rejections.add(other.rejections.sum());
        receivedBytes.add(other.receivedBytes.sum());
        addResponse(other.sentBytes.sum(), other.queueNanos.sum(), other.busyNanos.sum());
    }

    long cost() {
        return requests.sum() * REQUEST_COST + receivedBytes.sum() + sentBytes.sum() + busyNanos.sum() / NANOS_PER_COST;
    }

    ClientLoad report(String client, long totalCost) {
        return ClientLoad.newBuilder()
                .setClient(client)
                .setShare((double) cost() / Math.max(1, totalCost))
                .setRequests(requests.sum())
                .setRejections(rejections.sum())
                .setReceivedBytes(receivedBytes.sum())
                .setSentBytes(sentBytes.sum())
                .setQueueSeconds(queueNanos.sum() / 1e9)
                .build();
    }
}
