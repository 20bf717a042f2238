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
    private final long afterRevision;
    private final Consumer<Event> onEvent;
    private final List<ResumingWatch> watches = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean logStopped;
    private volatile boolean othersStopped;

    /** The watches begin after this revision. The consumer gets each event from each watch. */
    WatchLoad(long afterRevision, Consumer<Event> onEvent) {
        this.afterRevision = afterRevision;
        this.onEvent = onEvent;
    }

    static WatchCreateRequest.Builder everything() {
        return WatchCreateRequest.newBuilder().setKey(KeyRange.ZERO).setRangeEnd(KeyRange.ZERO);
    }

    /** Starts a watch, which fails over to its next server when its connection breaks. */
    void add(List<ServerEndpoint> at, WatchCreateRequest.Builder wanted) {
        boolean isLog = watches.isEmpty();
        ResumingWatch watch =
                new ResumingWatch(at, wanted.setStartRevision(afterRevision + 1).build(), onEvent);
        watches.add(watch);
        threads.add(Thread.ofVirtual().start(() -> watch.run(() -> isLog ? logStopped : othersStopped)));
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
    void awaitAll(long revision, Duration timeout) {
        awaitLog(revision, timeout);
        List<Event> log = events();
        watches.forEach(watch -> watch.awaitAllOf(log, timeout));
    }

    private void awaitLog(long revision, Duration timeout) {
        Await.until("revision " + revision + " in the log", timeout, () -> seen() >= revision);
    }

    /** Stops all watches, the log last: it must reach the given revision and that of every other watch. */
    void stop(long minRevision, Duration timeout) {
        othersStopped = true;
        threads.subList(1, threads.size()).forEach(thread -> Load.join(thread, timeout));
        awaitLog(watches.stream().mapToLong(ResumingWatch::lastRevision).reduce(minRevision, Math::max), timeout);
        logStopped = true;
        Load.join(threads.get(0), timeout);
    }

    /** Stops all watches without waiting for them. */
    void abandon() {
        othersStopped = true;
        logStopped = true;
    }

    List<History.Watch> parts() {
        return watches.stream().flatMap(watch -> watch.parts().stream()).toList();
    }
}
