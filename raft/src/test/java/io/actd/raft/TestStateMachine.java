package io.actd.raft;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A state machine that remembers every applied entry. Its payloads are words; a conf change reads {@code voter 4},
 * {@code learner 4} or {@code remove 4}.
 */
final class TestStateMachine {
    private final List<Entry> applied = new ArrayList<>();
    private Membership membership;

    TestStateMachine(Membership membership) {
        this.membership = membership;
    }

    TestStateMachine copy() {
        var copy = new TestStateMachine(membership);
        copy.applied.addAll(applied);
        return copy;
    }

    long appliedIndex() {
        return applied.size();
    }

    Membership membership() {
        return membership;
    }

    List<Entry> history() {
        return applied;
    }

    SnapshotMetadata snapshot() {
        if (applied.isEmpty()) {
            return new SnapshotMetadata(0, 0, membership);
        }
        Entry last = applied.get(applied.size() - 1);
        return new SnapshotMetadata(last.index(), last.term(), membership);
    }

    void apply(Entry entry) {
        if (entry.index() != applied.size() + 1) {
            throw new AssertionError("applied " + applied.size() + ", then " + entry.id());
        }
        applied.add(entry);
        if (entry.type() == Entry.Type.CONF_CHANGE) {
            Membership changed = changed(membership, text(entry.payload()));
            // A change that leaves fewer than two voters has no effect. If the leader removed itself from a group of
            // two and then crashed or lost all its messages, the other voter would wait forever for its vote, since a
            // change takes effect only when it is applied.
            membership = changed.voters().size() < 2 ? membership : changed;
        }
    }

    private static Membership changed(Membership before, String change) {
        String[] commands = change.split(" ", 2);
        long id = Long.parseLong(commands[1]);
        return switch (commands[0]) {
            case "voter" -> before.withVoter(id);
            case "learner" -> before.withLearner(id);
            case "remove" -> before.without(id);
            default -> throw new AssertionError(change);
        };
    }

    static Payload payload(String text) {
        return Payload.of(text.getBytes(StandardCharsets.UTF_8));
    }

    static String text(Payload payload) {
        return new String(payload.bytes(), StandardCharsets.UTF_8);
    }
}
