package io.actd.actors.watch;

import io.actd.actors.watch.WatcherGroup.Subscriber;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.Set;

/**
 * The streams of one client. All streams share a dispatcher, which runs them first in, first out. So only some of a
 * client's streams get live events at a time, while those for the others collect in the hub. Confined to the
 * {@link WatchHub}.
 */
final class ClientStreams {
    static final int MAX_BUSY = 128;

    final WatchSettings settings;
    final Set<Subscriber> all = new LinkedHashSet<>();
    /** The streams that have unacknowledged live messages. */
    final Set<Subscriber> busy = new HashSet<>();
    /** The streams that have deliveries and wait for their turn. */
    final SequencedSet<Subscriber> waiting = new LinkedHashSet<>();

    ClientStreams(WatchSettings settings) {
        this.settings = settings;
    }

    boolean hasRoom() {
        return busy.size() < MAX_BUSY;
    }

    void remove(Subscriber stream) {
        all.remove(stream);
        busy.remove(stream);
        waiting.remove(stream);
    }

    long weightBytes() {
        return all.stream().mapToLong(Subscriber::weightBytes).sum();
    }
}
