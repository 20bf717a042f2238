package io.actd.multijvm.load;

import io.actd.multijvm.client.Await;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History;
import io.actd.testkit.check.KeyRange;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * The watches of a fault test. The first watches all keys and records the event log. Only events that it has seen are
 * compacted.
 */
final class WatchLoad {
    private final long behind;
    private final Consumer<Event> onEvent;
    private final List<ResumingWatch> watches = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean logEnds;
    private volatile boolean othersEnd;

    /** The watches begin after this revision. The consumer gets each event from each watch. */
    WatchLoad(long behind, Consumer<Event> onEvent) {
        this.behind = behind;
        this.onEvent = onEvent;
    }

    static WatchCreateRequest.Builder everything() {
        return WatchCreateRequest.newBuilder().setKey(KeyRange.ZERO).setRangeEnd(KeyRange.ZERO);
    }

    /** Starts a watch, which fails over to its next server when its connection breaks. */
    void add(List<ServerEndpoint> at, WatchCreateRequest.Builder wanted) {
        boolean isLog = watches.isEmpty();
        ResumingWatch watch =
                new ResumingWatch(at, wanted.setStartRevision(behind + 1).build(), onEvent);
        watches.add(watch);
        threads.add(Thread.ofVirtual().start(() -> watch.run(() -> isLog ? logEnds : othersEnd)));
    }

    private ResumingWatch log() {
        return watches.get(0);
    }

    /** All events of the log so far. */
    List<Event> events() {
        return log().events();
    }

    /** The revision up to which the log is complete. */
    long seen() {
        return log().lastRevision();
    }

    /** Waits until each watch has seen all its events up to this revision. */
    void awaitAll(long revision, Duration patience) {
        awaitLog(revision, patience);
        List<Event> log = events();
        watches.forEach(watch -> watch.awaitAllOf(log, patience));
    }

    private void awaitLog(long revision, Duration patience) {
        Await.until("revision " + revision + " in the log", patience, () -> seen() >= revision);
    }

    /** Stops all watches, the log last: it must reach the given revision and that of every other watch. */
    void end(long least, Duration patience) {
        othersEnd = true;
        threads.subList(1, threads.size()).forEach(thread -> Load.join(thread, patience));
        awaitLog(watches.stream().mapToLong(ResumingWatch::lastRevision).reduce(least, Math::max), patience);
        logEnds = true;
        Load.join(threads.get(0), patience);
    }

    /** Stops all watches without waiting for them. */
    void abandon() {
        othersEnd = true;
        logEnds = true;
    }

    List<History.Watch> parts() {
        return watches.stream().flatMap(watch -> watch.parts().stream()).toList();
    }
}
