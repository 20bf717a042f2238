package io.actd.multijvm.client;

import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.KeyRange;
import io.grpc.Channel;
import java.util.List;

/** A Watch stream with a method for each request. */
public final class WatchStreamClient implements AutoCloseable {
    private final DuplexStream<WatchRequest, WatchResponse> stream;

    private WatchStreamClient(DuplexStream<WatchRequest, WatchResponse> stream) {
        this.stream = stream;
    }

    static WatchStreamClient open(Channel channel) {
        return new WatchStreamClient(DuplexStream.open(channel, WatchGrpc.getWatchMethod()));
    }

    /** The underlying stream. */
    public DuplexStream<WatchRequest, WatchResponse> stream() {
        return stream;
    }

    /** Sends a create request. */
    public void create(WatchCreateRequest request) {
        stream.send(WatchRequest.newBuilder().setCreateRequest(request).build());
    }

    /** Watches all keys from a revision, 0 for now. */
    public void createForAll(long startRevision) {
        create(WatchCreateRequest.newBuilder()
                .setRangeEnd(KeyRange.ZERO)
                .setStartRevision(startRevision)
                .build());
    }

    /** Sends a cancel request. */
    public void cancel(long watchId) {
        stream.send(WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(watchId))
                .build());
    }

    /** All events so far of one watch, in order. */
    public List<Event> events(long watchId) {
        return stream.responses().stream()
                .filter(response -> response.getWatchId() == watchId)
                .flatMap(response -> response.getEventsList().stream())
                .toList();
    }

    @Override
    public void close() {
        stream.close();
    }
}
