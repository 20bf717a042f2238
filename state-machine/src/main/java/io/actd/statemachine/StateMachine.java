package io.actd.statemachine;

import com.google.common.collect.Iterables;
import com.google.common.io.Closer;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest.CommandCase;
import io.actd.raft.Entry;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import io.actd.statemachine.cluster.ConfChangeEvaluator;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.statemachine.cluster.V2Entry;
import io.actd.statemachine.kv.RevisionJump;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.range.ResponseHeaders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine: key-values, leases, alarms, members, cluster version and users. Applying the same
 * entries in the same order gives the same state and the same results on every member.
 *
 * <p>This class is for the one writer thread, which applies entries, flushes them and installs snapshots. All other
 * code gets the {@link #view}. Only that method, {@link #load} and {@link #mustReleaseIndex} are thread-safe.
 */
public final class StateMachine implements AutoCloseable {
    /**
     * The member's settings that the state machine uses.
     *
     * @param quotaBytes the space quota, 0 or less for none (spec MT-5)
     * @param minLeaseTtlSeconds the minimum TTL of a lease (spec L-2)
     * @param maxLearners the maximum number of learners in the cluster (spec M-5)
     * @param version the version of this server
     * @param extensions what the member has beyond the state of etcd
     */
    public record Options(
            long quotaBytes,
            long minLeaseTtlSeconds,
            int maxLearners,
            ServerVersion version,
            List<StateExtension> extensions) {
        /** No quota, leases of at least two seconds, one learner, the version of this build, and no extensions. */
        public static final Options DEFAULTS = new Options(0, 2, 1, ServerVersion.CURRENT, List.of());

        /** Returns a copy with these extensions. */
        public Options with(List<StateExtension> others) {
            return new Options(quotaBytes, minLeaseTtlSeconds, maxLearners, version, others);
        }
    }

    /** The largest key index that stays in use while the store that replaces it is loaded. */
    public static final MemoryBudgets.Part REPLACED_INDEX =
            new MemoryBudgets.Part(MemoryBudgets.Budget.STATE, "replaced-index", 5, Integer.MAX_VALUE);

    private final Environment environment;
    private final Options options;
    private final ResponseHeaders headers;
    private final StateView view;

    /** The open stores besides the current one, which await their installation or have been replaced. */
    private final Queue<BufferedBackend> otherStores = new ConcurrentLinkedQueue<>();

    private StateMachine(BufferedBackend backend, Environment environment, Options options, ResponseHeaders headers) {
        this.environment = environment;
        this.options = options;
        this.headers = headers;
        this.view = new StateView(AppliedState.load(backend, environment, options, headers), options);
        view.current.registerGauges(environment.memory());
    }

    /**
     * Loads the state from a backend and takes ownership of it. Blocking I/O.
     *
     * @throws IllegalStateException if a record is malformed, or belongs to an extension that this member lacks
     * @throws java.io.UncheckedIOException if a record cannot be read
     */
    public static StateMachine open(
            BufferedBackend backend, Environment environment, Options options, ResponseHeaders headers) {
        return new StateMachine(backend, environment, options, headers);
    }

    /**
     * Returns an empty state that is corrupt, in place of a store that cannot be loaded. It is at the WAL's last
     * snapshot record.
     */
    public static StateMachine withoutStore(
            SnapshotMetadata snapshot,
            String reason,
            Environment environment,
            Options options,
            ResponseHeaders headers) {
        var state = open(BufferedBackend.inMemory(), environment, options, headers);
        state.view.current.consistentIndex.advanceTo(snapshot.index(), snapshot.term());
        state.view.members().assume(snapshot.membership());
        state.view.store().damage().markCorrupt(reason);
        return state;
    }

    /** Returns the applied state, which any thread may read. */
    public StateView view() {
        return view;
    }

    /** A store that is not in use: one that is ready to be installed, or one that was replaced. */
    public final class LoadedStore implements AutoCloseable {
        private final AppliedState state;

        private LoadedStore(AppliedState state) {
            this.state = state;
        }

        /** Returns the last applied entry and the membership as of that entry. */
        public SnapshotMetadata snapshotMetadata() {
            return state.snapshotMetadata();
        }

        /**
         * Waits for reads in progress, then closes the backend without flushing. Must not be called while this store is
         * installed.
         */
        @Override
        public void close() {
            state.backend.discard();
            otherStores.remove(state.backend);
        }
    }

    /**
     * Loads another store, so that it can be {@link #install installed}. Blocking I/O. The store is closed if this
     * fails, and otherwise with the state machine at the latest.
     *
     * @throws IllegalStateException as in {@link #open}
     * @throws UncheckedIOException if a record cannot be read
     */
    public LoadedStore load(BufferedBackend other) {
        try {
            var loaded = AppliedState.load(other, environment, options, headers);
            // A resumed transfer leaves garbage, for which the first write through this member would raise NOSPACE.
            boolean nearQuota = options.quotaBytes() > 0 && other.sizeBytes() > options.quotaBytes() / 10 * 9;
            if (nearQuota && loaded.store.space().isFragmented(true)) {
                loaded.store.space().defragment(true, nanos -> {});
            }
            otherStores.add(other);
            return new LoadedStore(loaded);
        } catch (Throwable failure) {
            other.discard();
            throw failure;
        }
    }

    /**
     * Returns whether the key index is larger than {@link #REPLACED_INDEX}, so that the writer should free it before
     * another is loaded.
     */
    public boolean mustReleaseIndex() {
        return !view.store().isIndexReleased()
                && view.store().indexBytes()
                        > environment.memory().of(REPLACED_INDEX).limitBytes();
    }

    /**
     * Switches to a newer store that was received from the leader (§7).
     *
     * @return the replaced store, which must be closed once its last flush has completed
     */
    public LoadedStore install(LoadedStore newer) {
        var before = view.current;
        Invariant.check(
                newer.state.consistentIndex.index() > before.consistentIndex.index(),
                "installed-store-is-newer",
                newer.state.consistentIndex.index(),
                before.consistentIndex.index());
        newer.state.store.operations().addAll(before.store.operations());
        otherStores.add(before.backend);
        otherStores.remove(newer.state.backend);
        view.current = newer.state;
        newer.state.registerGauges(environment.memory());
        return new LoadedStore(before);
    }

    /** Returns the applied index, its term and the membership as one consistent value. */
    public SnapshotMetadata snapshotMetadata() {
        return view.current.snapshotMetadata();
    }

    /**
     * Applies the next entry, whose index must be {@code appliedIndex() + 1}. Client errors are returned as values. Any
     * exception but the following is fatal for this member.
     *
     * @throws CorruptStoreException if the entry needs damaged data. After a {@link DamagedRecordException} nothing has
     *     changed, and the entry must be applied again after the repair. Otherwise the state is corrupt
     */
    public ApplyResult apply(Entry entry) {
        var consistentIndex = view.current.consistentIndex;
        Invariant.check(
                entry.index() == consistentIndex.index() + 1, "apply-in-order", entry.index(), consistentIndex.index());
        view.applyingSinceNanos.setRelease(environment.clock().nanoTime() | 1);
        ApplyResult applied;
        try {
            applied = switch (entry.type()) {
                case NORMAL ->
                    entry.payload().bytes().length == 0 ? applyNoOp(entry.term()) : applyCommand(entry.payload());
                case CONF_CHANGE -> applyConfChange(entry.payload());
            };
        } catch (CorruptStoreException e) {
            if (!(e instanceof DamagedRecordException)) {
                view.store().damage().markCorrupt(String.valueOf(e.getMessage()));
            }
            view.applyingSinceNanos.setRelease(0);
            throw e;
        }

        view.current.revisionSamples.add(entry.index(), view.store().revision());
        consistentIndex.advanceTo(entry.index(), entry.term());
        view.current.appliedRevision = view.store().revision();
        view.applyingSinceNanos.setRelease(0);
        return applied;
    }

    /** Applies a new leader's no-op entry (§8, spec FM-15). The first one after a restore makes the revision jump. */
    private ApplyResult applyNoOp(long term) {
        var backend = view.current.backend;
        if (backend.get(Bucket.META, RevisionJump.PENDING) == null) return ApplyResult.NONE;
        var result = applyCommand(CommandPayload.of(new RevisionJump(term).request()));
        backend.delete(Bucket.META, RevisionJump.PENDING);
        return result;
    }

    private ApplyResult applyCommand(Payload payload) {
        var v2Entry = payload instanceof CommandPayload ? null : V2Entry.parse(payload.bytes());
        var entry = v2Entry == null ? CommandPayload.requestOf(payload) : v2Entry.toV3();
        if (entry == null) return ApplyResult.NONE;
        var state = view.current;
        var command = Commands.decode(entry, options.extensions());
        if (command == null || Iterables.any(state.foreignFields, entry::hasField)) {
            var fields = new TreeSet<>(entry.getUnknownFields().asMap().keySet());
            for (var field : entry.getAllFields().keySet()) fields.add(field.getNumber());
            throw state.cluster.unknown("a command with the fields " + fields);
        }
        long requestId = entry.hasHeader() ? entry.getHeader().getID() : entry.getID(); // spec FM-38
        var result = execute(
                requestId,
                entry.getClientHash(),
                v2Entry == null ? entry.getCommandCase() : CommandCase.COMMAND_NOT_SET,
                () -> state.execute(command, entry));
        state.exemptUsage.onApplied(entry, state);
        for (var table : state.extensionTables) table.onApplied(state, entry);
        return result;
    }

    private ApplyResult applyConfChange(Payload payload) {
        var change = ConfChanges.parse(payload.bytes());
        var state = view.current;
        var evaluator = new ConfChangeEvaluator(state.cluster, options.maxLearners());
        return execute(
                change.getId(), 0, CommandCase.COMMAND_NOT_SET, () -> state.apply(evaluator.evaluate(change, state)));
    }

    /** Observes what a command does to leases and history, so that it need not report that. */
    private ApplyResult execute(long requestId, int clientHash, CommandCase type, Supplier<Operation.Result> command) {
        var state = view.current;
        long compacted = state.store.compactedRevision();
        try {
            var result = command.get();
            return new ApplyResult(
                    requestId,
                    requestId == 0 ? null : Outcome.success(result.response()),
                    result.deferred(),
                    result.events(),
                    state.leases.commit(clientHash),
                    state.store.compactedRevision() != compacted,
                    type);

        } catch (RequestException e) {
            return new ApplyResult(
                    requestId, requestId == 0 ? null : e.toFailure(), null, null, List.of(), false, type);
        }
    }

    /**
     * Returns a flush batch with everything applied so far and the consistent index, or null if nothing is new or the
     * store is corrupt.
     *
     * @param mayRun whether the batch may become durable, which on a member means that the WAL has its entries (ADR 24)
     * @throws IllegalStateException if the previous flush has not completed
     */
    public BufferedBackend.@Nullable Flush beginFlush(BooleanSupplier mayRun) {
        return !view.isCorrupt() && view.current.prepareFlush() ? view.current.backend.beginFlush(mayRun) : null;
    }

    /**
     * Makes everything applied so far durable. On a member, the WAL must have those entries. Blocking I/O.
     *
     * @return false if the store cannot be written: it is corrupt, its index is freed, or an entry or an earlier flush
     *     has failed
     * @throws java.io.UncheckedIOException if the disk fails
     */
    public boolean flush() {
        // The changes of an entry that has failed halfway must not become durable, and a flush may need the index.
        if (view.applyingSinceNanos.get() != 0
                || view.isCorrupt()
                || view.store().isIndexReleased()) {
            return false;
        }
        view.current.prepareFlush();
        return view.current.backend.flushAll();
    }

    /**
     * Returns the result with which a step would answer this command without running it.
     *
     * @return null if there is none, or if the command would be rejected now, which says nothing about its first
     *     attempt
     */
    public @Nullable ApplyResult keptResult(CommandPayload payload) {
        var state = view.current;
        var entry = CommandPayload.decode(payload);
        if (state.steps.stream().noneMatch(step -> step.hasResult(state, entry))) return null;
        var command = Objects.requireNonNull(Commands.decode(entry, options.extensions()));
        try {
            state.check(command, entry);
        } catch (RequestException rejected) {
            return null;
        }
        return execute(payload.requestId(), 0, CommandCase.COMMAND_NOT_SET, () -> state.keptResult(command, entry));
    }

    /**
     * Closes the store, which loses what is not {@linkplain #flush flushed}. Call it after the last read has finished.
     */
    @Override
    public void close() {
        try (var closer = Closer.create()) {
            for (var other : otherStores) closer.register(other::discard);
            closer.register(view.current.backend::discard);
            closer.register(view.readers::closeAll);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
