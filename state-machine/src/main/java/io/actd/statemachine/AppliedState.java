package io.actd.statemachine;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.DamagedRecordException;
import io.actd.persistence.backend.RecordCodec;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.environment.Clock;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.OperationCounters.Count;
import io.actd.persistence.mvcc.revision.WriteListener;
import io.actd.protocol.EtcdError;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.ResponseHeader;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import io.actd.statemachine.StateExtension.NamedBucket;
import io.actd.statemachine.StateExtension.Table;
import io.actd.statemachine.StateMachine.Options;
import io.actd.statemachine.alarm.AlarmTable;
import io.actd.statemachine.alarm.ExemptUsage;
import io.actd.statemachine.auth.AuthChecks;
import io.actd.statemachine.auth.AuthTable;
import io.actd.statemachine.auth.SimpleTokens;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.AuthInfo;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Command.Writes;
import io.actd.statemachine.operation.Operation.Result;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;
import io.actd.statemachine.range.ResponseHeaders;
import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The tables of one store. {@link StateMachine} replaces it as a whole when a snapshot is installed. */
final class AppliedState implements State {
    private static final byte[] CORRUPT = RecordCodec.utf8("actd_corrupt");

    final BufferedBackend backend;
    final MvccStore store;
    final LeaseTable leases;
    final AlarmTable alarms;
    final ExemptUsage exemptUsage;
    final ClusterTable cluster;

    final ConsistentIndex consistentIndex;
    final AuthTable auth;
    final RevisionSamples revisionSamples = new RevisionSamples();

    /** See {@link StateView#appliedRevision}. */
    volatile long appliedRevision;

    /** The tables of the extensions, in the order of the extensions. */
    final List<Table> extensionTables = new ArrayList<>();

    final List<ApplyStep> steps = new ArrayList<>();
    /** The fields of an entry that belong to extensions which this member lacks. */
    final List<FieldDescriptor> foreignFields;

    private final Map<Class<?>, Object> tables = new HashMap<>();
    private final ResponseHeaders headers;
    private final Clock clock;

    /** Loads the state from a backend. Blocking I/O. */
    static AppliedState load(
            BufferedBackend backend, Environment environment, Options options, ResponseHeaders headers) {
        try {
            return new AppliedState(backend, environment, options, headers);
        } catch (IllegalArgumentException
                | IndexOutOfBoundsException
                | BufferUnderflowException
                | NoSuchElementException
                | ArithmeticException e) {
            throw new IllegalStateException("the store has a malformed record: " + e, e);
        }
    }

    private AppliedState(BufferedBackend backend, Environment environment, Options options, ResponseHeaders headers) {
        requireKnownBuckets(backend, options);
        this.backend = backend;
        this.headers = headers;
        this.foreignFields = Commands.foreignFields(options.extensions());
        this.clock = environment.clock();
        long leaseBytes = LeaseTable.heapBytesOf(backend);
        environment.memory().requireRoomToLoad(leaseBytes, leaseBytes);
        this.leases = new LeaseTable(backend, options.minLeaseTtlSeconds());
        var listeners = options.extensions().stream()
                .map(StateExtension::newWriteListener)
                .filter(Objects::nonNull)
                .toArray(WriteListener[]::new);
        for (var listener : listeners) tables.put(listener.getClass(), listener);
        // The store is loaded after the leases, because it attaches its keys to them.
        this.store = MvccStore.load(backend, environment, leaseBytes, leases::attach, listeners);
        this.appliedRevision = store.revision();
        this.cluster = new ClusterTable(backend, options.version());
        this.alarms = new AlarmTable(backend);
        this.exemptUsage = new ExemptUsage(backend);
        this.consistentIndex = new ConsistentIndex(backend);

        this.auth = new AuthTable(
                backend,
                new SimpleTokens(
                        clock, environment.memory().of(SimpleTokens.MEMORY).limitBytes()));
        if (backend.get(Bucket.META, CORRUPT) != null) {
            backend.damage().markCorrupt("it was marked as corrupt before this start");
        }
        for (var table : List.of(leases, cluster, alarms, exemptUsage, auth)) tables.put(table.getClass(), table);
        for (var extension : options.extensions()) {
            var table = extension.load(new StateExtension.Source(backend, this, options, environment));
            steps.addAll(extension.applySteps());
            if (table == null) continue;
            tables.put(table.getClass(), table);
            extensionTables.add(table);
        }
    }

    /**
     * A member that ignored the records of an extension would apply commands differently from the members that have it.
     */
    private static void requireKnownBuckets(BufferedBackend backend, Options options) {
        var unknown = EnumSet.allOf(Bucket.class);
        for (var known : NamedBucket.all(options.extensions())) {
            if (!unknown.remove(known.bucket())) {
                throw new IllegalStateException("two extensions use " + known.bucket());
            }
        }
        for (var bucket : unknown) {
            try (var records = backend.scan(bucket, new byte[0], null)) {
                if (records.next()) {
                    throw new IllegalStateException("the store has records in bucket " + bucket.number()
                            + ", which belongs to an extension that this build of actd lacks");
                }
            }
        }
    }

    /**
     * Applies a command, with the checks that it declares. They depend only on the log, so all members agree. Writer
     * thread only.
     *
     * @throws RequestException if it is rejected
     */
    Result execute(Command command, InternalRaftRequest entry) {
        var caller = check(command, entry);
        return applyFrom(0, entry, command, passed -> {
            RequestException.throwIfError(blockingAlarm(command, entry));
            return apply(exemptUsage.charging(evaluate(command, passed, caller), entry, this));
        });
    }

    /**
     * Returns the result that a step has kept for this entry. It never runs the command, which is not taken from the
     * log.
     */
    Result keptResult(Command command, InternalRaftRequest entry) {
        return applyFrom(0, entry, command, passed -> {
            throw new IllegalStateException("no step has kept the result");
        });
    }

    /**
     * Runs the checks that also apply to a retry, and returns the caller's permissions. Throws
     * {@link RequestException}.
     */
    Permissions check(Command command, InternalRaftRequest entry) {
        var alarm = blockingAlarm(command, entry);
        // A retry needs no space, so a step may answer it during NOSPACE.
        boolean mayBeRetry = !entry.getClientRequestId().isEmpty();
        if (!mayBeRetry || alarm != EtcdError.NO_SPACE) RequestException.throwIfError(alarm);
        var user = AuthInfo.of(entry.getHeader());
        var caller = new AuthChecks(auth.current(), () -> user, leases, cluster, AuthChecks.Mode.FULL);
        if (auth.current().enabled()) command.authorize(caller, this);
        return caller;
    }

    private @Nullable EtcdError blockingAlarm(Command command, InternalRaftRequest entry) {
        var alarm = alarms.check(command.policy().blockedBy());
        return alarm == EtcdError.NO_SPACE && (entry.getNospaceExempt() || entry.hasExemption()) ? null : alarm;
    }

    /** Runs the steps from this position on, each around the next, and the command inside the last. */
    private Result applyFrom(
            int step, InternalRaftRequest entry, Command command, Function<InternalRaftRequest, Result> last) {
        if (step == steps.size()) return last.apply(entry);
        return steps.get(step).apply(this, entry, command, passed -> applyFrom(step + 1, passed, command, last));
    }

    /** Evaluates a command, and lets each step judge its effect. It only reads. */
    Command.Effect evaluate(Command command, InternalRaftRequest entry, Permissions caller) {
        var effect = command.evaluate(this, caller);
        for (var step : steps) effect = step.evaluate(this, entry, effect);
        return effect;
    }

    /**
     * Buffers what the tables have held back, and the applied index. Returns false if no entry was applied since the
     * last call.
     */
    boolean prepareFlush() {
        extensionTables.forEach(Table::beforeFlush);
        return consistentIndex.writeIfAdvanced(backend);
    }

    /** Runs an effect, and checks that it has not evaded the steps by leaving its writes undeclared. */
    Result apply(Command.Effect effect) {
        try {
            if (!Writes.NONE.equals(effect.writes())) return effect.apply();
            long puts = store.operations().get(Count.PUTS);
            int leaseCount = leases.count();
            var result = effect.apply();
            long newPuts = store.operations().get(Count.PUTS) - puts;
            int newLeases = leases.count() - leaseCount;
            Invariant.check(newPuts == 0 && newLeases <= 0, "effect-declares-its-writes", newPuts, newLeases);
            return result;
        } catch (RequestException e) {
            throw new IllegalStateException("a command was rejected after it had begun to write", e);
        } catch (DamagedRecordException e) {
            // The command has begun to write, so it cannot wait for a repair and run again.
            throw new CorruptStoreException(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public MvccStore store() {
        return store;
    }

    @Override
    public <T> T table(Class<T> type) {
        return type.cast(Objects.requireNonNull(tables.get(type)));
    }

    @Override
    public boolean hasAlarm(AlarmType type) {
        return alarms.any(type);
    }

    @Override
    public long appliedIndex() {
        return consistentIndex.index();
    }

    @Override
    public Clock clock() {
        return clock;
    }

    @Override
    public ResponseHeader header(long revision) {
        return headers.at(revision);
    }

    /** Makes the memory budgets measure this state. */
    void registerGauges(MemoryBudgets memory) {
        memory.of(Budget.STATE).measureWith(() -> store.indexBytes() + leases.heapBytes());
        memory.of(Budget.AUTH).measureWith(() -> auth.current().heapBytes() + alarms.heapBytes());
        memory.of(SimpleTokens.MEMORY).measureWith(auth.tokens()::heapBytes);
        memory.of(MvccStore.CACHE).measureWith(store.reader()::cacheBytes);
        memory.onStateChanged();
    }

    void markCorrupt(String reason) {
        backend.damage().markCorrupt(reason);
        var batch = new WriteBatch();
        batch.put(Bucket.META, CORRUPT, CORRUPT);
        backend.writeThrough(batch);
    }

    SnapshotMetadata snapshotMetadata() {
        return new SnapshotMetadata(consistentIndex.index(), consistentIndex.term(), cluster.membership());
    }
}
