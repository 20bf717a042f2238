package io.actd.extensions.timetravel;

import io.actd.protocol.mvcc.Event;
import java.util.ArrayList;
import java.util.List;

/** Keeps as many events of a preview as the limit and the size of a page allow, but at least one. */
public final class FirstEvents {
    private final List<Event> list = new ArrayList<>();
    private final int limit;
    private long bytes;

    /**
     * Creates an empty list of events.
     *
     * @param limit as in {@code UndoRequest}
     */
    public FirstEvents(long limit) {
        this.limit = Changes.limit(limit);
    }

    /** Keeps the event if there is room for it. */
    public void add(Event event) {
        bytes += event.getSerializedSize();
        if (list.isEmpty() || (bytes <= RangeHistory.PAGE_BYTES && list.size() < limit)) list.add(event);
    }

    public List<Event> list() {
        return list;
    }
}
