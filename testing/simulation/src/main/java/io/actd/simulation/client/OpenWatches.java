package io.actd.simulation.client;

import io.actd.protocol.api.WatchCancelRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.api.WatchResponse;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The watches of one stream. Routes each response to its watch and checks it. Responses arrive in order, so it is
 * always known which create request the member responds to next, and which ids are in use.
 */
final class OpenWatches {
    /** Lets the member assign an id (spec W-4). */
    static final long ANY_ID = 0;

    /** The id of responses that concern no watch or all watches (spec W-8, W-23). */
    private static final long NO_ID = -1;

    private record PendingCreate(WatchState watch, long id) {}

    private final Deque<PendingCreate> pendingCreates = new ArrayDeque<>();
    private final Map<Long, WatchState> open = new LinkedHashMap<>();
    private final List<Long> cancelled = new ArrayList<>(); // ids, once for each request
    private List<WatchState> closed = new ArrayList<>();
    private long lastAssigned = -1;

    /** Creates the request for a new watch with that id. Requests must be sent in the order of these calls. */
    WatchRequest create(WatchState watch, long id) {
        pendingCreates.add(new PendingCreate(watch, id));
        return WatchRequest.newBuilder()
                .setCreateRequest(watch.create().setWatchId(id))
                .build();
    }

    /** Creates the request that cancels the watch with that id. */
    WatchRequest cancel(long id) {
        cancelled.add(id);
        return WatchRequest.newBuilder()
                .setCancelRequest(WatchCancelRequest.newBuilder().setWatchId(id))
                .build();
    }

    /** Returns the ids in use, oldest first. */
    List<Long> ids() {
        return List.copyOf(open.keySet());
    }

    /** Returns the watches that were rejected or cancelled since the last call; the client may recreate them. */
    List<WatchState> drainClosed() {
        var taken = closed;
        closed = new ArrayList<>();
        return taken;
    }

    /** Delivers a response to its watches. Returns the violation; empty if there is none. */
    String onResponse(WatchResponse response) {
        if (response.getCreated()) return onCreated(response);
        if (response.getWatchId() == NO_ID) return onProgress(response);
        var watch = open.get(response.getWatchId());
        if (watch == null) return "WATCH_KNOWN_ID no watch has this id: " + response;
        if (!response.getCanceled()) return watch.onResponse(response);
        open.remove(response.getWatchId());
        closed.add(watch);
        boolean unrequested = response.getCompactRevision() == 0 && !cancelled.remove((Long) response.getWatchId());
        if (unrequested) return "WATCH_GOES_ON unrequested cancellation: " + response;
        return watch.onResponse(response);
    }

    /** Checks the response to a create request (spec W-2, W-4, W-8). */
    private String onCreated(WatchResponse response) {
        var next = pendingCreates.poll();
        if (next == null) return "WATCH_ONE_CREATION no create request is pending: " + response;
        long id = response.getWatchId();
        if (response.getCanceled()) {
            closed.add(next.watch);
            return id == NO_ID && open.containsKey(next.id)
                    ? ""
                    : "WATCH_REJECTIONS " + next.id + " of " + ids() + ": " + response;
        }
        boolean valid = next.id == ANY_ID ? id > lastAssigned && !open.containsKey(id) : id == next.id;
        if (!valid) return "WATCH_IDS requested " + next.id + " with " + ids() + " in use: " + response;
        if (next.id == ANY_ID) lastAssigned = id;
        open.put(id, next.watch);
        return next.watch.onResponse(response);
    }

    /** Delivers requested progress to all watches. A stream without watches must not receive it (spec W-23). */
    private String onProgress(WatchResponse response) {
        if (open.isEmpty()) return "WATCH_KNOWN_ID there is no watch: " + response;
        for (var watch : open.values()) {
            var violation = watch.onResponse(response);
            if (!violation.isEmpty()) return violation;
        }
        return "";
    }
}
