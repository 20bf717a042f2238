package io.actd.raft;

import io.actd.raft.Effect.Persist;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Collects the effects of one event by kind and puts them in the order that {@link Raft#on} specifies. */
final class StepBuilder {
    /** Effects that the caller must see before anything is written or sent. */
    final List<Effect> notifications = new ArrayList<>();

    final List<Entry> entries = new ArrayList<>();
    private final List<Message> sendAfterPersist = new ArrayList<>();
    /** Messages, and requests for snapshot transfers and WAL reads, in order. */
    final List<Effect> sends = new ArrayList<>();

    final List<Effect> reads = new ArrayList<>();

    void send(Message message) {
        sends.add(new Effect.Send(message));
    }

    /** Adds a message that may be sent only after all writes so far are durable. */
    void sendAfterPersist(Message message) {
        sendAfterPersist.add(message);
    }

    boolean mustPersist() {
        return !entries.isEmpty() || !sendAfterPersist.isEmpty();
    }

    /** Returns everything that this event has to write. */
    Persist persist(@Nullable HardState changed, EntryId last, boolean mustSync) {
        return new Persist(changed, List.copyOf(entries), last, mustSync, List.copyOf(sendAfterPersist));
    }

    /** Orders the effects and resets the builder. */
    List<Effect> build(List<Persist> persist, List<Effect> commit) {
        if (notifications.isEmpty() && sends.isEmpty() && reads.isEmpty() && persist.isEmpty()) return commit;
        List<Effect> ordered = new ArrayList<>(notifications);
        ordered.addAll(persist);
        ordered.addAll(sends);
        ordered.addAll(commit);
        ordered.addAll(reads);
        notifications.clear();
        entries.clear();
        sendAfterPersist.clear();
        sends.clear();
        reads.clear();
        return List.copyOf(ordered);
    }
}
