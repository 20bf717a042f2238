package io.actd.pekko;

import io.actd.client.Change;
import io.actd.client.KeyValue;
import java.util.List;

/** An event of a watch. Applying all events in order yields a copy of the watched keys. */
public sealed interface WatchEvent {
    /** The store revision that the copy has after this event. */
    long revision();

    /**
     * All watched keys that exist at a revision, in key order. They replace everything that earlier events reported.
     */
    record Snapshot(List<KeyValue> keyValues, long revision) implements WatchEvent {
        /** Copies the list. */
        public Snapshot {
            keyValues = List.copyOf(keyValues);
        }
    }

    /** All changes that one revision, such as a transaction, made to the watched keys. */
    record Changed(List<Change> changes, long revision) implements WatchEvent {
        /** Copies the list. */
        public Changed {
            changes = List.copyOf(changes);
        }
    }
}
