package io.actd.raft;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A state machine that remembers every applied entry. Its payloads are words; a conf change reads {@code voter 4},
 * {@code learner 4}, {@code remove 4}, or {@code retire 4} for a removal after which that member never returns.
 */
final class TestStateMachine {
    private final List<Entry> applied = new ArrayList<>();
    private final Set<Long> retired = new HashSet<>();
    private Membership membership;

    TestStateMachine(Membership membership) {
        this.membership = membership;
    }

    TestStateMachine copy() {
        var copy = new TestStateMachine(membership);
        copy.applied.addAll(applied);
        copy.retired.addAll(retired);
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
        if (applied.isEmpty()) return new SnapshotMetadata(0, 0, membership);
        Entry last = applied.get(applied.size() - 1);
        return new SnapshotMetadata(last.index(), last.term(), membership);
    }

    void apply(Entry entry) {
        if (entry.index() != applied.size() + 1) {
            throw new RuleViolation("applied in order", applied.size() + ", then " + entry.id());
        }
        applied.add(entry);
        if (entry.type() == Entry.Type.CONF_CHANGE) change(text(entry.payload()));
    }

    boolean isRetired(long id) {
        return retired.contains(id);
    }

    /** See {@link RaftConfig#removedMember()}. */
    static long retiredBy(Payload change) {
        String[] words = text(change).split(" ", 2);
        return words[0].equals("retire") ? Long.parseLong(words[1]) : 0;
    }

    private void change(String change) {
        String[] commands = change.split(" ", 2);
        long id = Long.parseLong(commands[1]);
        Membership changed =
                switch (commands[0]) {
                    case "voter" -> Memberships.withVoter(membership, id);
                    case "learner" -> Memberships.withLearner(membership, id);
                    case "remove", "retire" -> Memberships.without(membership, id);
                    default -> throw new AssertionError(change);
                };
        if (changed.voters().isEmpty() || isRetired(id)) return;
        membership = changed;
        if (commands[0].equals("retire")) retired.add(id);
    }

    static Payload payload(String text) {
        return Payload.of(text.getBytes(StandardCharsets.UTF_8));
    }

    static String text(Payload payload) {
        return new String(payload.bytes(), StandardCharsets.UTF_8);
    }
}
