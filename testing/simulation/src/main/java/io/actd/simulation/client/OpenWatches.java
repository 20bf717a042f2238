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
 * The watches of one stream. It finds the watch of each answer, and checks the answer. Answers come in order, so at each answer
 * it is known which creation the member answers next, and which ids are in use.
 */
final class OpenWatches {
    /** Lets the member choose an id (spec W-4). */
    static final long ANY_ID = 0;

    /** The id of answers that concern no watch or all watches (spec W-8, W-23). */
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

    /** The ids in use, the oldest first. */
    List<Long> ids() {
        return List.copyOf(open.keySet());
    }

    /** The watches that were refused or cancelled since the last call; their client may create them again. */
    List<WatchState> drainClosed() {
        var taken = closed;
        closed = new ArrayList<>();
        return taken;
    }

    /** Gives an answer to its watches. Returns the broken promise; empty if there is none. */
    String onResponse(WatchResponse response) {
        if (response.getCreated()) return onCreated(response);
        if (response.getWatchId() == NO_ID) return onProgress(response);
        var watch = open.get(response.getWatchId());
        if (watch == null) return "WATCH_OWN_ANSWERS nobody has this id: " + response;
        if (!response.getCanceled()) return watch.onResponse(response);
        open.remove(response.getWatchId());
        closed.add(watch);
        boolean unrequested = response.getCompactRevision() == 0 && !cancelled.remove((Long) response.getWatchId());
        if (unrequested) return "WATCH_GOES_ON nobody cancelled it: " + response;
        return watch.onResponse(response);
    }

    /** Checks the answer to a creation (spec W-2, W-4, W-8). */
    private String onCreated(WatchResponse response) {
        var next = pendingCreates.poll();
        if (next == null) return "WATCH_ONE_CREATION nobody asked for it: " + response;
        long id = response.getWatchId();
        if (response.getCanceled()) {
            closed.add(next.watch);
            return id == NO_ID && open.containsKey(next.id)
                    ? ""
                    : "WATCH_REFUSALS " + next.id + " of " + ids() + ": " + response;
        }
        boolean valid = next.id == ANY_ID ? id > lastAssigned && !open.containsKey(id) : id == next.id;
        if (!valid) return "WATCH_IDS asked for " + next.id + " with " + ids() + " in use: " + response;
        if (next.id == ANY_ID) lastAssigned = id;
        open.put(id, next.watch);
        return next.watch.onResponse(response);
    }

    /** Gives requested progress to all watches. Without watches there must be no such answer (spec W-23). */
    private String onProgress(WatchResponse response) {
        if (open.isEmpty()) return "WATCH_OWN_ANSWERS there is no watch: " + response;
        for (var watch : open.values()) {
            var violation = watch.onResponse(response);
            if (!violation.isEmpty()) return violation;
        }
        return "";
    }
}
