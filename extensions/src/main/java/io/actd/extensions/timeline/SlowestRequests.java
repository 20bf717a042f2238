package io.actd.extensions.timeline;

import io.actd.protocol.extension.SlowRequest;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;

/** The slowest requests of one window. Thread-safe. */
final class SlowestRequests {
    static final int CAPACITY = 10;

    record Entry(SlowRequest request, long nanos, long endNanos) {}

    private final Queue<Entry> entries = new PriorityQueue<>(Comparator.comparingLong(Entry::nanos));
    private volatile long thresholdNanos;

    /** Returns whether a request of this duration is slow enough to be kept. Takes no lock. */
    boolean accepts(long nanos) {
        return nanos > thresholdNanos;
    }

    synchronized void add(Entry entry) {
        entries.add(entry);
        if (entries.size() > CAPACITY) entries.remove();
        // Without the margin, every request would be added while a queue grows.
        if (entries.size() == CAPACITY) thresholdNanos = entries.element().nanos + entries.element().nanos / 100;
    }

    synchronized List<Entry> entries() {
        return List.copyOf(entries);
    }
}
