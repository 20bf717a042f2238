package io.actd.multijvm.cluster;

import io.actd.multijvm.client.Await;
import io.actd.protocol.api.WatchCreateRequest;
import io.actd.protocol.mvcc.Event;
import io.actd.testkit.check.History;
import io.actd.testkit.check.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The watches of a fault test. The first watches all keys and records the event log. Only events that it has seen are
 * compacted.
 */
final class WatchLoad {
    private final List<Event> earlierEvents;
    private final Consumer<Event> onEvent;
    private final List<ResumingWatch> watches = new CopyOnWriteArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private volatile boolean logStopped;
    private volatile boolean othersStopped;

    /**
     * @param earlierEvents the log of the earlier tests on this cluster, after which all watches start
     * @param onEvent gets each event from each watch
     */
    WatchLoad(List<Event> earlierEvents, Consumer<Event> onEvent) {
        this.earlierEvents = earlierEvents;
        this.onEvent = onEvent;
    }

    /** The first revision of this test. */
    long startRevision() {
        return earlierEvents.isEmpty() ? 2 : earlierEvents.getLast().getKv().getModRevision() + 1;
    }

    static WatchCreateRequest.Builder everything() {
        return WatchCreateRequest.newBuilder().setKey(KeyRange.ZERO).setRangeEnd(KeyRange.ZERO);
    }

    /** Starts a watch, which fails over to its next server when its connection breaks. */
    void add(List<ClusterMember> at, WatchCreateRequest.Builder wanted) {
        boolean isLog = watches.isEmpty();
        ResumingWatch watch =
                new ResumingWatch(at, wanted.setStartRevision(startRevision()).build(), onEvent);
        watches.add(watch);
        threads.add(Thread.ofVirtual().start(() -> watch.run(() -> isLog ? logStopped : othersStopped)));
    }

    private ResumingWatch log() {
        return watches.get(0);
    }

    /** All events since revision 2. */
    List<Event> events() {
        return Stream.concat(earlierEvents.stream(), log().events().stream()).toList();
    }

    /** The revision up to which the log is complete. */
    long seen() {
        return log().lastRevision();
    }

    /** Waits until each watch has seen all its events up to this revision. */
    void awaitAll(long revision) {
        awaitLog(revision);
        List<Event> log = events();
        watches.forEach(watch -> watch.awaitAllOf(log));
    }

    private void awaitLog(long revision) {
        Await.until("revision " + revision + " in the log", () -> seen() >= revision);
    }

    /** Stops all watches, the log last, because it must reach the revision of every other watch. */
    void stop() {
        othersStopped = true;
        threads.subList(1, threads.size()).forEach(thread -> Load.join(thread));
        awaitLog(watches.stream().mapToLong(ResumingWatch::lastRevision).max().orElseThrow());
        logStopped = true;
        Load.join(threads.get(0));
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
