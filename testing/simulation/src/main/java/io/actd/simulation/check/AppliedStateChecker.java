package io.actd.simulation.check;

import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.state.StateMachine;
import io.actd.simulation.cluster.Machine;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks State Machine Safety (§5.4.3) over all members and their restarts: at the same applied index all members have the same
 * state, and a revision has the same changes on all members. It compares after each step, so it finds a difference where it
 * begins.
 */
public final class AppliedStateChecker {
    /**
     * The parts of a member's state at an index that can be compared quickly.
     *
     * @param tables hash of leases, members and voters
     */
    record State(long term, long revision, long compactedRevision, int tables) {
        static State of(StateMachine machine) {
            var store = machine.store();
            int tables = Objects.hash(machine.leases().all(), machine.members().all(), machine.membership());
            return new State(machine.appliedTerm(), store.revision(), store.compactedRevision(), tables);
        }
    }

    private record Seen<T>(T what, String by) {}

    /** The index and revision up to which a running member was checked. */
    private record Progress(StateMachine life, long index, long revision) {}

    private final List<Machine> machines;
    private final Consumer<String> violated;
    private final Map<Long, Seen<State>> states = new HashMap<>(); // by index
    private final Map<Long, Seen<Integer>> changes = new HashMap<>(); // by revision
    private final Map<Machine, Progress> last = new HashMap<>();

    public AppliedStateChecker(List<Machine> machines, Consumer<String> violated) {
        this.machines = machines;
        this.violated = violated;
    }

    /** Called after each step of the simulation. */
    public void afterStep() {
        for (var machine : machines) {
            var api = machine.api();
            if (api == null) continue;
            var state = api.state();
            var before = last.get(machine);
            if (before != null && before.life() != state) before = null;
            if (before == null || before.index() != state.appliedIndex()) look(machine, state, before);
        }
    }

    private void look(Machine machine, StateMachine state, @Nullable Progress before) {
        reached(machine.name(), state.appliedIndex(), State.of(state));
        var store = state.store();
        long from = Math.max(store.compactedRevision(), before == null ? 0 : before.revision()) + 1;
        lookAtChanges(machine.name(), store, from);
        last.put(machine, new Progress(state, state.appliedIndex(), store.revision()));
    }

    private void lookAtChanges(String name, MvccStore store, long from) {
        if (from > store.revision()) return;
        var page = store.history(from, store.revision(), key -> true, Integer.MAX_VALUE, Long.MAX_VALUE);
        for (var changed : page.revisions())
            changed(name, changed.revision(), changed.events().hashCode());
    }

    void reached(String name, long index, State state) {
        var other = states.putIfAbsent(index, new Seen<>(state, name));
        if (other != null && !other.what().equals(state))
            violated.accept("STATE_MACHINE_SAFETY at index " + index + " " + name + " has " + state + ", but "
                    + other.by() + " had " + other.what());
    }

    void changed(String name, long revision, int events) {
        var other = changes.putIfAbsent(revision, new Seen<>(events, name));
        if (other != null && other.what() != events)
            violated.accept(
                    "STATE_MACHINE_SAFETY revision " + revision + " of " + name + " is not that of " + other.by());
    }
}
