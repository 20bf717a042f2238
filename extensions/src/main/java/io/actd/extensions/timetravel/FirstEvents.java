package io.actd.extensions.timetravel;

import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps as many events of a preview as the limit and the size of a page allow, but at least one. Deletes come first,
 * because a user who wants keys back does not expect them.
 */
public final class FirstEvents {
    private final List<Event> list = new ArrayList<>();
    private final int limit;
    private int deletes;
    private long bytes;

    /** Whether an event of that type was left out, so that no later one may be kept. */
    private boolean lacksDelete;

    private boolean lacksPut;

    /**
     * Creates an empty list of events.
     *
     * @param limit as in {@code UndoRequest}
     */
    public FirstEvents(long limit) {
        this.limit = Changes.limit(limit);
    }

    /** Keeps the event if there is room for it. A delete takes the room of the last puts. */
    public void add(Event event) {
        boolean isDelete = event.getType() == Event.EventType.DELETE;
        if (lacksDelete || (lacksPut && !isDelete)) return;
        list.add(isDelete ? deletes++ : list.size(), event);
        bytes += event.getSerializedSize();
        while (list.size() > 1 && (bytes > RangeHistory.PAGE_BYTES || list.size() > limit)) {
            bytes -= list.removeLast().getSerializedSize();
            lacksPut = true;
            lacksDelete = list.size() < deletes;
        }
    }

    public List<Event> list() {
        return list;
    }
}
