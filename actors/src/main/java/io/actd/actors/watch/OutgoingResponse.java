package io.actd.actors.watch;

import io.actd.protocol.api.WatchResponse;

/**
 * A watch response on its way to a {@link WatchResponseSink}. Its events are either in memory or still in the store.
 */
public sealed interface OutgoingResponse permits OutgoingResponse.InMemory, DeferredWatchResponse {
    /** Returns the response without its events. */
    WatchResponse head();

    /** Returns the protobuf size of the whole response. */
    long sizeBytes();

    /** Returns the whole response. A {@link DeferredWatchResponse} has to read it from the store, which blocks. */
    WatchResponse readAll();

    /** A response whose events, if it has any, are in memory. */
    record InMemory(WatchResponse head, SharedEvents events) implements OutgoingResponse {
        @Override
        public long sizeBytes() {
            return head.getSerializedSize() + events.sizeBytes();
        }

        @Override
        public WatchResponse readAll() {
            return head.toBuilder().addAllEvents(events.list()).build();
        }
    }
}
