package io.actd.pekko.grpc;

import com.google.protobuf.MessageLite;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseKeepAliveResponse;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * The requests that another attempt of a call would have to send.
 *
 * <p>The first response <i>commits</i> a call (gRFC A6), which can then no longer be repeated. A keep-alive stream is
 * the exception, because it has no state: a new one needs only the requests that have no response yet.
 */
final class RetryBuffer<Q> {
    /** A stream whose unanswered requests need more is committed. A single request may have any size. */
    private static final int MAX_BYTES = 4 << 20;

    private static final int OVERHEAD_BYTES = 64;

    private final Queue<Q> requests = new ArrayDeque<>(1);
    private long bytes;
    private boolean committed;

    void add(Q request) {
        if (committed) return;
        requests.add(request);
        bytes += bytes(request);
        if (bytes > MAX_BYTES && requests.size() > 1) commit();
    }

    void onResponse(Object response) {
        if (!(response instanceof LeaseKeepAliveResponse renewed)) {
            commit();
            return;
        }
        var request = LeaseKeepAliveRequest.newBuilder().setID(renewed.getID()).build();
        if (requests.remove(request)) bytes -= bytes(request);
    }

    void commit() {
        committed = true;
        requests.clear();
    }

    boolean isCommitted() {
        return committed;
    }

    void replay(Consumer<Q> send) {
        requests.forEach(send);
    }

    private static long bytes(Object request) {
        return (long) OVERHEAD_BYTES + (request instanceof MessageLite message ? message.getSerializedSize() : 0);
    }
}
