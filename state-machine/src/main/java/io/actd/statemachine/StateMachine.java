package io.actd.statemachine;

import com.google.common.collect.Iterables;
import com.google.common.io.Closer;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.read.ReadCompactedException;
import io.actd.protocol.Feature;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.RequestId;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.raft.Entry;
import io.actd.raft.Membership;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import io.actd.statemachine.alarm.AlarmTable;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.auth.SimpleTokens;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.cluster.ConfChangeEvaluator;
import io.actd.statemachine.cluster.ConfChanges;
import io.actd.statemachine.cluster.V2Entry;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Operation;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.range.ResponseHeaders;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine: key-values, leases, alarms, members, cluster version and users. Applying the same
 * entries in the same order gives the same state and the same results on every member.
 *
 * <p>This class applies entries and installs snapshots. {@link #read} serves queries, and {@link #maintenance}
 * works on the store as a whole.
 *
 * <p>{@link #apply}, {@link #install}, {@link #beginFlush}, {@link #snapshotMetadata} and {@link #close} must be called
 * by one writer thread. All other methods are thread-safe.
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
    private final OpenReaders readers = new OpenReaders();

    /** The open stores besides the current one, which await their installation or have been replaced. */
    private final Queue<BufferedBackend> otherStores = new ConcurrentLinkedQueue<>();

    /** The fields of an entry that belong to extensions which this member lacks. */
    private final List<FieldDescriptor> foreignFields;

    /** Installing a snapshot replaces it. */
    private volatile AppliedState current;

    /** When the writer began the entry that it is applying; 0 between entries. */
    private final AtomicLong applyingSinceNanos = new AtomicLong();

    /** See {@link #persistedIndex()}. */
    private volatile long persistedIndex = Long.MAX_VALUE;

    private StateMachine(AppliedState initial, Environment environment, Options options, ResponseHeaders headers) {
        this.environment = environment;
        this.options = options;
        this.headers = headers;
        this.foreignFields = Commands.foreignFields(options.extensions());
        this.current = initial;

        initial.registerGauges(environment.memory());
    }

    /**
     * Loads the state from a backend and takes ownership of it. Blocking I/O.
     *
     * @throws IllegalStateException if a record is malformed, or belongs to an extension that this member lacks
     * @throws java.io.UncheckedIOException if a record cannot be read
     */
    public static StateMachine open(
            BufferedBackend backend, Environment environment, Options options, ResponseHeaders headers) {
        return new StateMachine(
                AppliedState.load(backend, environment, options, headers), environment, options, headers);
    }

    /** Returns an empty state that {@link #isCorrupt}, in place of a store that cannot be loaded. It is at the WAL's last snapshot record. */
    public static StateMachine withoutStore(
            SnapshotMetadata snapshot,
            String reason,
            Environment environment,
            Options options,
            ResponseHeaders headers) {
        var state =
                open(BufferedBackend.inMemory(), environment, options, headers);
        state.current.consistentIndex.advanceTo(snapshot.index(), snapshot.term());
        state.members().assume(snapshot.membership());
        state.store().damage().markCorrupt(reason);
        return state;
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
     */
    public LoadedStore load(BufferedBackend other) {
        try {
            var loaded = AppliedState.load(other, environment, options, headers);
            // A resumed transfer leaves garbage, for which the first write through this member would raise NOSPACE.
            boolean nearQuota = options.quotaBytes() > 0 && other.sizeBytes() > options.quotaBytes() / 10 * 9;
            if (nearQuota && loaded.store.space().isFragmented(true))
                loaded.store.space().defragment(true, nanos -> {});
            otherStores.add(other);
            return new LoadedStore(loaded);
        } catch (Throwable failure) {
            other.discard();
            throw failure;
        }
    }

    /** Returns whether the current store has no key index any more. It cannot be read or applied to until a newer one is installed. */
    public boolean awaitsInstall() {
        return store().isIndexReleased();
    }

    /** Returns whether the key index is larger than {@link #REPLACED_INDEX}, so that the writer should free it before another is loaded. */
    public boolean mustReleaseIndex() {
        return !awaitsInstall()
                && store().indexBytes()
                        > environment.memory().of(REPLACED_INDEX).limitBytes();
    }

    /**
     * Switches to a newer store that was received from the leader (§7).
     *
     * @return the replaced store, which must be closed once its last flush has completed
     */
    public LoadedStore install(LoadedStore newer) {
        var before = current;
        Invariant.check(
                newer.state.consistentIndex.index() > before.consistentIndex.index(),
                "installed-store-is-newer",
                newer.state.consistentIndex.index(),
                before.consistentIndex.index());
        newer.state.store.operations().addAll(before.store.operations());
        otherStores.add(before.backend);
        otherStores.remove(newer.state.backend);
        current = newer.state;
        newer.state.registerGauges(environment.memory());
        return new LoadedStore(before);
    }

    /**
     * Returns the index of the last applied entry of any type, or 0 if there is none (consistent_index, spec FM-68).
     * Monotonic.
     */
    public long appliedIndex() {
        return current.consistentIndex.index();
    }

    /**
     * Returns the index up to which the committed entries are durable in this member's WAL. Later entries may be applied,
     * but are not flushed. It is {@link Long#MAX_VALUE} until it is set, as in a tool that has no WAL.
     */
    public long persistedIndex() {
        return persistedIndex;
    }

    /** Sets {@link #persistedIndex()}, for the first time before any entry is applied. It must not decrease afterwards. */
    public void setPersistedIndex(long index) {
        persistedIndex = index;
    }

    /** Returns the store's revision, but advances only after {@link #appliedIndex} does. */
    public long appliedRevision() {
        return current.appliedRevision;
    }

    /** Returns the term of the entry at {@link #appliedIndex}. */
    public long appliedTerm() {
        return current.consistentIndex.term();
    }

    /** Returns the membership as of {@link #appliedIndex}. */
    public Membership membership() {
        return current.cluster.membership();
    }

    /** Returns the applied index, its term and the membership as one consistent value. */
    public SnapshotMetadata snapshotMetadata() {
        return current.snapshotMetadata();
    }

    /**
     * Applies the next entry, whose index must be {@code appliedIndex() + 1}. Client errors are returned as values. Any
     * exception but the following is fatal for this member.
     *
     * @throws CorruptStoreException if the entry needs damaged data. After a {@link DamagedRecordException} nothing has changed, and the
     *     entry must be applied again after the repair. Otherwise the state {@link #isCorrupt}
     */
    public ApplyResult apply(Entry entry) {
        var consistentIndex = current.consistentIndex;
        Invariant.check(
                entry.index() == consistentIndex.index() + 1, "apply-in-order", entry.index(), consistentIndex.index());
        applyingSinceNanos.setRelease(environment.clock().nanoTime() | 1);
        ApplyResult applied;
        try {
            applied = switch (entry.type()) {
                case NORMAL -> applyCommand(entry.payload());
                case CONF_CHANGE -> applyConfChange(entry.payload());
            };
        } catch (CorruptStoreException e) {
            if (!(e instanceof DamagedRecordException)) store().damage().markCorrupt(String.valueOf(e.getMessage()));
            applyingSinceNanos.setRelease(0);
            throw e;
        }

        current.revisionSamples.add(entry.index(), store().revision());
        consistentIndex.advanceTo(entry.index(), entry.term());
        current.appliedRevision = store().revision();
        applyingSinceNanos.setRelease(0);
        return applied;
    }

    /** Returns how long the writer has been applying its current entry, in nanoseconds; 0 if it is applying none. */
    public long applyingNanos() {
        long since = applyingSinceNanos.get();
        return since == 0 ? 0 : Math.max(0, environment.clock().nanoTime() - since);
    }

    private ApplyResult applyCommand(Payload payload) {
        if (payload.bytes().length == 0) return ApplyResult.NONE; // a new leader's no-op entry (§8, spec FM-15)
        var v2Entry = payload instanceof CommandPayload ? null : V2Entry.parse(payload.bytes());
        var entry = v2Entry == null ? CommandPayload.requestOf(payload) : v2Entry.toV3();
        if (entry == null) return ApplyResult.NONE;
        var state = current;
        var command = Commands.decode(entry, options.extensions());
        if (command == null || Iterables.any(foreignFields, entry::hasField)) {
            var fields = new TreeSet<>(entry.getUnknownFields().asMap().keySet());
            for (var field : entry.getAllFields().keySet()) fields.add(field.getNumber());
            throw state.cluster.unknown("a command with the fields " + fields);
        }
        long requestId = entry.hasHeader() ? entry.getHeader().getID() : entry.getID(); // spec FM-38
        var result = execute(
                requestId,
                entry.getClientHash(),
                v2Entry == null ? Commands.name(entry) : "",
                () -> state.execute(command, entry));
        for (var table : state.extensionTables) table.onApplied(state, entry);
        return result;
    }

    private ApplyResult applyConfChange(Payload payload) {
        var change = ConfChanges.parse(payload.bytes());
        var state = current;
        var evaluator = new ConfChangeEvaluator(state.cluster, options.maxLearners());
        return execute(change.getId(), 0, "", () -> state.apply(evaluator.evaluate(change, state)));
    }

    /** Observes what a command does to leases and history, so that it need not report that. */
    private ApplyResult execute(long requestId, int clientHash, String name, Supplier<Operation.Result> command) {
        var state = current;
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
                    name);

        } catch (RequestException e) {
            return new ApplyResult(
                    requestId, requestId == 0 ? null : e.toFailure(), null, null, List.of(), false, name);
        }
    }

    /**
     * Returns a flush batch with everything applied so far and the consistent index, or null if nothing is new. It may run
     * once {@link #persistedIndex()} has reached that index.
     */
    public BufferedBackend.@Nullable Flush beginFlush() {
        var state = current;
        long index = appliedIndex();
        return !isCorrupt() && state.prepareFlush() ? state.backend.beginFlush(() -> index <= persistedIndex) : null;
    }

    /** Returns the current state. Do not keep it, and use {@link #read} for anything that reads records. */
    public State current() {
        return current;
    }

    /**
     * Runs a read, and runs it again if a compaction or an installed snapshot has invalidated it.
     *
     * @throws io.actd.persistence.backend.BackendClosedException if the member has closed its store
     */
    public <T> T read(Function<State, T> read) {
        return readTables(read);
    }

    <T> T readTables(Function<? super AppliedState, T> read) {
        while (true) {
            var used = current;
            long compacted = used.store.compactedRevision();
            try {
                return read.apply(used);
            } catch (BackendClosedException e) {
                if (used == current) throw e;
            } catch (ReadCompactedException e) {
                if (used.store.compactedRevision() == compacted)
                    throw new IllegalStateException("a record is missing", e);
            }
        }
    }

    /** Returns the {@code unix_millis} for a command that is proposed now: 0 until all members know that field. */
    public long proposalMillis() {
        return proposalMillis(members().version());
    }

    /** Like {@link #proposalMillis()}, for a cluster whose members all support this version. */
    public long proposalMillis(@Nullable ServerVersion version) {
        return version != null && version.has(Feature.EXTENSIONS)
                ? environment.clock().epochMillis()
                : 0;
    }

    /** Lets each {@link ApplyStep#prepare step} add its fields to the entry of a client's command. */
    public void prepare(InternalRaftRequest.Builder entry, Command command, @Nullable RequestId id) {
        var state = current;
        for (var step : state.steps) step.prepare(state, entry, command, id);
    }

    /** Returns whether an entry is a retry that a step would answer without running its command. Blocking I/O. */
    public boolean hasResult(InternalRaftRequest entry) {
        return readTables(state -> state.steps.stream().anyMatch(step -> step.hasResult(state, entry)));
    }

    /**
     * Returns the result with which a step would answer this command without running it. Writer thread only.
     *
     * @return null if there is none, or if the command would be rejected now, which says nothing about its first attempt
     */
    public @Nullable ApplyResult keptResult(CommandPayload payload) {
        var state = current;
        var entry = CommandPayload.decode(payload);
        if (state.steps.stream().noneMatch(step -> step.hasResult(state, entry))) return null;
        var command = Objects.requireNonNull(Commands.decode(entry, options.extensions()));
        try {
            state.check(command, entry);
        } catch (RequestException rejected) {
            return null;
        }
        return execute(payload.requestId(), 0, "", () -> state.keptResult(entry));
    }

    /**
     * Evaluates a command for which this member has no space, and returns whether it is a reason to raise NOSPACE. Blocking I/O.
     *
     * @throws RequestException if the command would be rejected anyway
     */
    public boolean mayRaiseAlarm(Command command, InternalRaftRequest entry, Permissions caller) {
        return readTables(state -> {
            state.evaluate(command, entry, caller);
            return state.steps.stream().allMatch(step -> step.mayRaiseAlarm(state, entry));
        });
    }

    /** Reads the records that a command would need if it were applied now, and so has them repaired or throws. Blocking I/O. */
    public void verifyRecords(Command command, InternalRaftRequest entry, Permissions caller) {
        try {
            readTables(state -> state.evaluate(command, entry, caller));
        } catch (RequestException e) {
            // Only the applier may reject the command, because this state may be outdated.
        }
    }

    /** Returns whether this member acts on a field of {@link InternalRaftRequest} other than the command. */
    public boolean knowsField(int number) {
        return foreignFields.stream().noneMatch(field -> field.getNumber() == number);
    }

    /** Returns the operations for hashing, copying, measuring and defragmenting the store. */
    public StoreMaintenance maintenance() {
        return new StoreMaintenance(this);
    }

    /** Returns whether a command that needs this much space would exceed this member's space quota (spec MT-6). */
    public boolean exceedsQuota(long costBytes) {
        return options.quotaBytes() > 0
                && costBytes > 0
                && current.backend.sizeBytes() + costBytes >= options.quotaBytes();
    }

    /** Returns the version of this member. */
    public ServerVersion serverVersion() {
        return options.version();
    }

    /** Returns the options with which this state machine was opened. */
    public Options options() {
        return options;
    }

    /**
     * Returns whether this store is known to be corrupt. It must not be read or applied to until a newer one is
     * installed.
     */
    public boolean isCorrupt() {
        return store().damage().corruption() != null;
    }

    /** Returns the revision of the store after some recent entries, by their index. All members must agree on them. */
    public SortedMap<Long, Long> revisionSamples() {
        return current.revisionSamples.byIndex();
    }

    /** Durably marks this store as corrupt, for a fault that its checksums would not reveal after a restart. Blocking I/O. */
    public void markCorrupt(String reason) {
        current.markCorrupt(reason);
    }

    /** Returns the current store. A caller that keeps it may find its backend closed after a snapshot is installed. */
    public MvccStore store() {
        return current.store;
    }

    /** Returns the leases of the current store. Do not keep the result. */
    public LeaseTable leases() {
        return current.leases;
    }

    /** Returns the members of the current store. Do not keep the result. */
    public ClusterTable members() {
        return current.cluster;
    }

    /** Returns the alarms of the current store. Do not keep the result. */
    public AlarmTable alarms() {
        return current.alarms;
    }

    /** Returns the current users, roles and permissions. */
    public AuthState auth() {
        return current.auth.current();
    }

    /** Returns the simple tokens of the current store. Do not keep the result. */
    public SimpleTokens tokens() {
        return current.auth.tokens();
    }

    /** Returns the heap used by records that are applied but not flushed, in bytes. */
    public long bufferedBytes() {
        return current.backend.bufferedBytes();
    }

    /** Flushes the store, unless it is ahead of the WAL, and closes it. Call it after the last read has finished. */
    @Override
    public void close() {
        close(false);
    }

    /** Like {@link #close()}, and optionally brings the checkpoint of the key index up to date. */
    public void close(boolean savesCheckpoint) {
        var state = current;
        try (var closer = Closer.create()) {
            for (var other : otherStores) closer.register(other::discard);
            closer.register(state.backend::discard);
            closer.register(readers::closeAll);
            // The changes of an entry that has failed halfway must not become durable, and a flush may need the index.
            if (applyingSinceNanos.get() != 0 || isCorrupt() || awaitsInstall() || appliedIndex() > persistedIndex)
                return;
            state.prepareFlush();
            if (state.backend.flushAll() && savesCheckpoint)
                state.store.checkpoint().saveBeforeClose();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the readers that {@link #close} closes instead of waiting for them. */
    public OpenReaders readers() {
        return readers;
    }
}
