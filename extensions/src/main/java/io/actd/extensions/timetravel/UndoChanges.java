package io.actd.extensions.timetravel;

import io.actd.protocol.extension.UndoResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.protocol.mvcc.KeyValue;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/** Decides for each key how an undo changes it, and counts the changes. Not thread-safe. */
public final class UndoChanges {
    private final UndoResponse.Builder counts = UndoResponse.newBuilder();
    private final LongPredicate leaseExists;
    private final Consumer<Event> action;

    /**
     * Creates a comparison that has seen no key yet.
     *
     * @param action gets each change; {@code kv} is the old key-value and {@code prev_kv} the current one
     */
    public UndoChanges(LongPredicate leaseExists, Consumer<Event> action) {
        this.leaseExists = leaseExists;
        this.action = action;
    }

    /** Compares the two states of a key, of which one may be null if the key is absent. */
    public void compare(@Nullable KeyValue old, @Nullable KeyValue current) {
        var event = Event.newBuilder();
        if (current != null) event.setPrevKv(current);
        if (old == null) {
            counts.setDeleted(counts.getDeleted() + 1);
            event.setType(Event.EventType.DELETE)
                    .setKv(KeyValue.newBuilder().setKey(event.getPrevKv().getKey()));
        } else if (current != null
                && old.getValue().equals(current.getValue())
                && old.getLease() == current.getLease()) {
            return;
        } else if (old.getLease() != 0 && !leaseExists.test(old.getLease())) {
            // Without its lease the key would never expire: a restored lock would be held forever.
            counts.setSkipped(counts.getSkipped() + 1);
            return;
        } else {
            if (current == null) counts.setCreated(counts.getCreated() + 1);
            else counts.setUpdated(counts.getUpdated() + 1);
            event.setKv(old);
        }
        action.accept(event.build());
    }

    /** Returns the numbers of the keys that are created, updated, deleted and skipped. */
    public UndoResponse.Builder counts() {
        return counts;
    }
}
