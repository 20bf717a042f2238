package io.actd.actors.watch;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The watches of one stream that have history to read, and the page that is being read for some of them. */
final class UnsyncedWatchers {
    private final WatchSettings settings;
    private final Set<Watcher> unsynced = new LinkedHashSet<>();
    /** The watches whose next revision is too large for a page, in FIFO order. They are not in {@link #unsynced}. */
    private final Set<Watcher> beforeLarge = new LinkedHashSet<>();
    /** The watches for which a page is being read, in the order of its cursors; null if there is no such page. */
    private @Nullable List<Watcher> reading;
    /** Memory reserved for that page in the budget that all streams share. */
    private long pageBytes;

    UnsyncedWatchers(WatchSettings settings) {
        this.settings = settings;
    }

    int size() {
        return unsynced.size() + beforeLarge.size();
    }

    boolean contains(Watcher watch) {
        return unsynced.contains(watch);
    }

    void add(Watcher watch) {
        unsynced.add(watch);
    }

    void remove(Watcher watch) {
        unsynced.remove(watch);
        beforeLarge.remove(watch);
    }

    /** Queues a watch whose next revision has to be sent by a {@link RevisionFragmenter}. */
    void addLarge(Watcher watch) {
        unsynced.remove(watch);
        beforeLarge.add(watch);
    }

    /** Returns the watch that has waited longest since {@link #addLarge}; null if there is none. */
    @Nullable
    Watcher nextLarge() {
        return beforeLarge.isEmpty() ? null : beforeLarge.iterator().next();
    }

    /** Starts the next page, for watches that lag by about the same amount; null if none can be read now. */
    @Nullable
    HistoryScan beginPage(int maxWatches) {
        if (reading != null || unsynced.isEmpty() || maxWatches <= 0) return null;
        var together = new ArrayList<Watcher>();
        var cursors = new ArrayList<HistoryScan.Cursor>();
        long first = mostUrgent().next;
        for (var watch : unsynced) {
            if (Math.abs(watch.next - first) >= settings.page().revisions()) continue;
            together.add(watch);
            cursors.add(new HistoryScan.Cursor(watch.spec, watch.next));
            if (together.size() == maxWatches) break;
        }
        reading = together;
        pageBytes = settings.responseShare(settings.page().bytes(), true);
        settings.budget().acquire(pageBytes);
        return new HistoryScan(List.copyOf(cursors), settings.page().revisions(), pageBytes);
    }

    /**
     * Returns the watch to read history for next. Prefers a watch that buffers live events, to keep the buffer small;
     * otherwise picks the one that has waited longest.
     */
    private Watcher mostUrgent() {
        for (var watch : unsynced) {
            if (watch.state == Watcher.State.HOLDING) return watch;
        }
        return unsynced.iterator().next();
    }

    /** Completes the page and returns its watches in the order of its cursors. Some may have been canceled since. */
    List<Watcher> endPage() {
        if (reading == null) throw new IllegalStateException("no page was being read");
        var done = reading;
        reading = null;
        releasePage();
        return done;
    }

    /** Releases the memory for the page that is being read, if there is one. */
    void releasePage() {
        settings.budget().release(pageBytes);
        pageBytes = 0;
    }
}
