package io.actd.raft;

import java.util.ArrayDeque;

/**
 * The non-empty appends sent to one peer and not yet acknowledged. Their bytes are always bounded. Their number is
 * bounded only between two heartbeat responses, so that a peer which waits for its disk still gets entries to apply.
 */
final class InflightWindow {
    private record Inflight(long lastIndex, long bytes) {}

    private final int maxMessages;
    private long maxBytes;
    private final ArrayDeque<Inflight> inflight = new ArrayDeque<>();
    private long bytes;
    private int messagesSinceHeartbeat;

    InflightWindow(int maxMessages, long maxBytes) {
        this.maxMessages = maxMessages;
        this.maxBytes = maxBytes;
    }

    void resize(long newMaxBytes) {
        maxBytes = newMaxBytes;
    }

    boolean isFull() {
        return Math.min(inflight.size(), messagesSinceHeartbeat) >= maxMessages || bytes >= maxBytes;
    }

    void add(long lastIndex, long messageBytes) {
        inflight.addLast(new Inflight(lastIndex, messageBytes));
        bytes += messageBytes;
        messagesSinceHeartbeat++;
    }

    void onHeartbeatResponse() {
        messagesSinceHeartbeat = 0;
    }

    /** Frees the messages whose entries are all at or below {@code index}. */
    void acknowledge(long index) {
        while (!inflight.isEmpty() && inflight.getFirst().lastIndex() <= index) {
            bytes -= inflight.removeFirst().bytes();
        }
    }

    void clear() {
        inflight.clear();
        bytes = 0;
    }
}
