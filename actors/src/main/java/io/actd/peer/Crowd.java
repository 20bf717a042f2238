package io.actd.peer;

import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A limited number of connections to the peer port. A further connection ends the oldest. Thread-safe. */
final class Crowd<C> {
    private static final Logger log = LoggerFactory.getLogger(Crowd.class);

    private final int most;
    private final String complaint;
    private final Consumer<C> end;
    private final SequencedSet<C> connections = new LinkedHashSet<>();
    private final AtomicLong ended = new AtomicLong();

    /** @param complaint the reason in the log */
    Crowd(int most, String complaint, Consumer<C> end) {
        this.most = most;
        this.complaint = complaint;
        this.end = end;
    }

    void add(C connection) {
        C oldest;
        synchronized (this) {
            connections.add(connection);
            if (connections.size() <= most) return;
            oldest = connections.removeFirst();
        }
        complain(ended, complaint);
        end.accept(oldest);
    }

    synchronized void remove(C connection) {
        connections.remove(connection);
    }

    /** Logs that a connection was ended, ever more rarely, so that a stranger can not fill the log. */
    static void complain(AtomicLong times, String why) {
        long count = times.incrementAndGet();
        if (Long.bitCount(count) == 1)
            log.atWarn()
                    .addKeyValue("reason", why)
                    .addKeyValue("count", count)
                    .log("a connection to the peer port was ended");
    }
}
