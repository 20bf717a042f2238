package io.actd.simulation.check;

import com.google.protobuf.Message;
import io.actd.extensions.managed.ManagedTable;
import io.actd.extensions.quota.QuotaTable;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.read.HistoryReader.Span;
import io.actd.simulation.cluster.CrashInjector.CrashException;
import io.actd.simulation.cluster.Host;
import io.actd.statemachine.StateView;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks State Machine Safety (§5.4.3) across members and restarts: all members have the same state at the same applied
 * index, and the same events at the same revision. It compares after each step, so it reports a divergence where it
 * begins.
 */
public final class AppliedStateChecker {
    /**
     * The parts of a member's state at an index that are cheap to compare.
     *
     * @param tablesHash the hash of leases, members, voters, managed membership, and quotas with their usage
     */
    record State(long term, long revision, long compactedRevision, int tablesHash) {
        static State of(StateView stateMachine, boolean hasExtensions) {
            var store = stateMachine.store();
            int tablesHash = Objects.hash(
                    stateMachine.leases().all(),
                    stateMachine.members().all(),
                    stateMachine.membership(),
                    hasExtensions ? extensionsHash(stateMachine) : 0);
            return new State(stateMachine.appliedTerm(), store.revision(), store.compactedRevision(), tablesHash);
        }

        private static int extensionsHash(StateView stateMachine) {
            var quotas = QuotaTable.of(stateMachine.current());
            var records = Stream.<Message>concat(quotas.list(null).stream(), quotas.roles().stream());
            return Objects.hash(
                    ManagedTable.of(stateMachine.current()).get(),
                    records.map(Message::toByteString).toList());
        }
    }

    private record Observation<T>(T value, String member) {}

    /** The index and revision up to which a running member was checked. */
    private record Progress(StateView stateMachine, long index, long revision) {}

    private final List<Host> hosts;
    private final boolean hasExtensions;
    private final Consumer<String> onViolation;
    private final Map<Long, Observation<State>> states = new HashMap<>(); // by index
    private final Map<Long, Observation<Integer>> changes = new HashMap<>(); // by revision
    private final Map<Host, Progress> last = new HashMap<>();

    /** Creates a checker that reports each divergence among {@code hosts} to {@code onViolation}. */
    public AppliedStateChecker(List<Host> hosts, boolean hasExtensions, Consumer<String> onViolation) {
        this.hasExtensions = hasExtensions;
        this.hosts = hosts;
        this.onViolation = onViolation;
    }

    /** Checks all serving members; call after each step of the simulation. */
    public void afterStep() {
        for (var host : hosts) {
            var api = host.api();
            if (api == null || api.state().isCorrupt()) continue;
            var state = api.state();
            var before = last.get(host);
            if (before != null && before.stateMachine() != state) before = null;
            if (before == null || before.index() != state.appliedIndex()) check(host, state, before);
        }
    }

    private void check(Host host, StateView state, @Nullable Progress before) {
        checkState(host.name(), state.appliedIndex(), State.of(state, hasExtensions));
        var store = state.store();
        long from = Math.max(store.compactedRevision(), before == null ? 0 : before.revision()) + 1;
        try {
            checkChanges(host.name(), store, from);
        } catch (BackendClosedException | CrashException stopping) {
            return; // the next process of this host is checked from its oldest revision
        } catch (UncheckedIOException e) {
            // The next step reads them again, or the member replaces its store.
            if (host.mayHaveFailedOnDisk(e.toString()) || e instanceof CorruptStoreException) return;
            throw e;
        }
        last.put(host, new Progress(state, state.appliedIndex(), store.revision()));
    }

    private void checkChanges(String name, MvccStore store, long from) {
        var hashes = new TreeMap<Long, Integer>();
        for (var span = Span.of(from, store.revision()); !span.isEmpty(); ) {
            var page = store.reader().history(from, false).read(span, event -> 1, Long.MAX_VALUE);
            for (var change : page.changes()) {
                hashes.merge(
                        change.event().getKv().getModRevision(), change.event().hashCode(), (a, b) -> 31 * a + b);
            }
            span = page.rest();
        }
        hashes.forEach((revision, hash) -> checkRevision(name, revision, hash));
    }

    void checkState(String name, long index, State state) {
        var other = states.putIfAbsent(index, new Observation<>(state, name));
        if (other != null && !other.value().equals(state)) {
            onViolation.accept("STATE_MACHINE_SAFETY at index " + index + " " + name + " has " + state + ", but "
                    + other.member() + " had " + other.value());
        }
    }

    void checkRevision(String name, long revision, int events) {
        var other = changes.putIfAbsent(revision, new Observation<>(events, name));
        if (other != null && other.value() != events) {
            onViolation.accept("STATE_MACHINE_SAFETY revision " + revision + " of " + name + " differs from that of "
                    + other.member());
        }
    }
}
