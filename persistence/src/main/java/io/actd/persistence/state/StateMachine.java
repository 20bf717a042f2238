package io.actd.persistence.state;

import io.actd.persistence.backend.Backend;
import io.actd.persistence.backend.BackendClosedException;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadCompactedException;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.persistence.state.DeferredResponse.Read;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.ServerVersion;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashKVResponse;
import io.actd.protocol.api.HashResponse;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RequestOp;
import io.actd.protocol.api.TxnRequest;
import io.actd.raft.Entry;
import io.actd.raft.Membership;
import io.actd.raft.Payload;
import io.actd.raft.SnapshotMetadata;
import io.actd.raft.invariant.Invariant;
import java.util.List;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state machine: key-values, leases, alarms, members, cluster version and users. Applying the same
 * entries in the same order gives the same state and the same results on every member.
 *
 * <p>{@link #apply}, {@link #install}, {@link #beginFlush}, {@link #snapshotMetadata} and {@link #close} must be called
 * by one writer thread. All other methods are thread-safe.
 */
public final class StateMachine implements AutoCloseable {
    /**
     * The approximate size of the records outside bucket {@code key}: consistent index, members and cluster version.
     */
    private static final long METADATA_BYTES = 1024;

    private static final ApplyResult NOTHING = new ApplyResult(0, null, null, null, List.of(), null, false, "");

    /**
     * The member's settings that the state machine uses.
     *
     * @param quotaBytes the space quota, 0 or less for none (spec MT-5)
     * @param minLeaseTtlSeconds the minimum TTL of a lease (spec L-2)
     * @param maxLearners the maximum number of learners in the cluster (spec M-5)
     * @param version the version of this server
     */
    public record Options(
            long memberId,
            long clusterId,
            long quotaBytes,
            long minLeaseTtlSeconds,
            int maxLearners,
            ServerVersion version) {
        /** Creates options with at most one learner and the version of this build. */
        public Options(long memberId, long clusterId, long quotaBytes, long minLeaseTtlSeconds) {
            this(memberId, clusterId, quotaBytes, minLeaseTtlSeconds, 1, ServerVersion.CURRENT);
        }
    }

    private final Environment environment;
    private final Options options;
    private final ResponseHeaders headers;
    private final MembershipView members = new CurrentMembershipView(() -> currentState().cluster);
    private volatile AppliedState current;

    private StateMachine(AppliedState current, Environment environment, Options options, ResponseHeaders headers) {
        this.current = current;
        this.environment = environment;
        this.options = options;
        this.headers = headers;
        current.registerGauges(environment.memory());
    }

    /** Loads the state from a backend and takes ownership of it. Blocking I/O. */
    public static StateMachine open(
            BufferedBackend backend, Environment environment, Options options, ResponseHeaders headers) {
        return new StateMachine(
                new AppliedState(backend, environment, options, headers), environment, options, headers);
    }

    /** A store that is not in use: one that is ready to be installed, or one that was replaced. */
    public static final class LoadedStore implements AutoCloseable {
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
        }
    }

    /** Loads another store, so that it can be {@link #install installed}. Blocking I/O. */
    public LoadedStore load(BufferedBackend other) {
        return new LoadedStore(new AppliedState(other, environment, options, headers));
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
        current = newer.state;
        current.registerGauges(environment.memory());
        return new LoadedStore(before);
    }

    private AppliedState currentState() {
        return current;
    }

    private <T> T withCurrentState(Function<AppliedState, T> read) {
        while (true) {
            var seen = current;
            try {
                return read.apply(seen);
            } catch (BackendClosedException e) {
                if (seen == current) throw e;
            }
        }
    }

    /** As {@link #withCurrentState}; a member that stops closes its store while callers may still read. */
    private Outcome serve(Function<AppliedState, Outcome> read) {
        try {
            return withCurrentState(read);
        } catch (BackendClosedException e) {
            return Outcome.failure(EtcdError.STOPPED);
        }
    }

    /**
     * Returns the index of the last applied entry of any type, or 0 if there is none (consistent_index, spec FM-68).
     * Monotonic.
     */
    public long appliedIndex() {
        return current.consistentIndex.index();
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
     * exception is fatal for this member.
     */
    public ApplyResult apply(Entry entry) {
        var consistentIndex = current.consistentIndex;
        Invariant.check(
                entry.index() == consistentIndex.index() + 1, "apply-in-order", entry.index(), consistentIndex.index());
        var applied =
                switch (entry.type()) {
                    case NORMAL -> applyCommand(entry.payload());
                    case CONF_CHANGE -> applyConfChange(entry.payload());
                };
        consistentIndex.advanceTo(entry.index(), entry.term());
        return applied;
    }

    private ApplyResult applyCommand(Payload payload) {
        if (payload.bytes().length == 0) return NOTHING; // a new leader's no-op entry (§8, spec FM-15)
        if (!(payload instanceof Command)) {
            var old = V2Entry.parse(payload.bytes());
            if (old != null) {
                old.execute(current.clusterExecutor);
                return NOTHING;
            }
        }
        var command = Command.requestOf(payload);
        long requestId = command.hasHeader() ? command.getHeader().getID() : command.getID(); // spec FM-38
        return current.executor.execute(command).toApplyResult(requestId, CommandOp.of(command));
    }

    private ApplyResult applyConfChange(Payload payload) {
        var change = ConfChanges.parse(payload.bytes());
        return current.clusterExecutor.change(change).toApplyResult(change.getId(), "");
    }

    /** Returns a flush batch with everything applied so far and the consistent index, or null if nothing is new. */
    public BufferedBackend.@Nullable Flush beginFlush() {
        var state = current;
        return state.consistentIndex.writeIfAdvanced(state.backend) ? state.backend.beginFlush() : null;
    }

    /** Serves a Range from the current state (spec store.md). */
    public Outcome range(RangeRequest request) {
        return serve(state -> state.executor.range(request));
    }

    /**
     * Returns whether a Range reads so much that other requests should not queue behind it. The check itself is cheap.
     */
    public boolean isLong(RangeRequest request) {
        return !request.getRangeEnd().isEmpty() && isLong(Stream.of(request));
    }

    /** Like {@link #isLong(RangeRequest)}, for the compares and both branches of a read-only Txn together. */
    public boolean isLong(TxnRequest request) {
        var compares = request.getCompareList().stream().map(compare -> RangeRequest.newBuilder()
                .setKey(compare.getKey())
                .setRangeEnd(compare.getRangeEnd())
                .build());
        var ranges = Stream.concat(request.getSuccessList().stream(), request.getFailureList().stream())
                .map(RequestOp::getRequestRange);
        return isLong(Stream.concat(compares, ranges));
    }

    private boolean isLong(Stream<RangeRequest> ranges) {
        var store = current.store;
        var present = ReadRevision.of(store.revision());
        return !DeferredResponse.isSmall(
                store, ranges.map(range -> Read.of(range, present)).toList());
    }

    /**
     * Opens a reader for the response to a Range. The reader must be closed.
     *
     * @param memory the share from which the reader acquires its memory
     * @throws RequestException if the revision is not available, or the share is exhausted
     */
    public ResponseReader openRange(RangeRequest request, MemoryBudgets.Share memory) {
        return retryIfCompacted(state -> state.executor.deferredRange(request).open(memory));
    }

    /** Like {@link #openRange}, for a read-only Txn. Evaluates its compares, which is blocking I/O. */
    public ResponseReader openTxn(TxnRequest request, MemoryBudgets.Share memory) {
        return retryIfCompacted(state -> state.executor.txns().read(request).open(memory));
    }

    /**
     * Serves a read-only Txn at one revision (spec TX-17). Fails with {@link EtcdError#TOO_MANY_REQUESTS} if it is
     * {@link #isLong(TxnRequest) long}, which a write can cause after the caller has checked.
     */
    public Outcome readOnlyTxn(TxnRequest request) {
        try {
            return retryIfCompacted(state -> {
                var response = state.executor.txns().read(request);
                return response.isSmall()
                        ? Outcome.success(response.readAll())
                        : Outcome.failure(EtcdError.TOO_MANY_REQUESTS);
            });
        } catch (RequestException e) {
            return Outcome.failure(e.error());
        } catch (BackendClosedException e) {
            return Outcome.failure(EtcdError.STOPPED);
        }
    }

    /**
     * Retries a read that a compaction has invalidated. The next attempt reads at a newer revision, or reports the
     * compaction.
     */
    private <T> T retryIfCompacted(Function<AppliedState, T> read) {
        while (true) {
            try {
                return withCurrentState(read);
            } catch (ReadCompactedException e) {
                // try again
            }
        }
    }

    /** Serves HashKV, the hash of the key-value history (spec MT-15). Blocking I/O. */
    public Outcome hashKv(HashKVRequest request) {
        return serve(state -> {
            var result = state.store.hashKv(request.getRevision());
            if (result.error() != null) return Outcome.failure(result.error());
            return Outcome.success(HashKVResponse.newBuilder()
                    .setHeader(headers.at(result.storeRevision()))
                    .setHash(result.hash())
                    .setCompactRevision(result.compactRevision())
                    .setHashRevision(result.hashRevision())
                    .build());
        });
    }

    /**
     * Serves Hash, the hash of all buckets. Members agree only if nothing is applied or compacted meanwhile (spec
     * MT-14). Blocking I/O.
     */
    public Outcome hash() {
        return serve(state -> {
            long revision = state.store.revision(); // when hashing begins (spec H-2)
            return Outcome.success(HashResponse.newBuilder()
                    .setHeader(headers.at(revision))
                    .setHash(state.backend.hash())
                    .build());
        });
    }

    /** Returns a view of the last flush, which covers at least what was reported as durable. It must be closed. */
    public Backend.View flushedView() {
        return withCurrentState(state -> state.backend.flushedView());
    }

    /** Like {@link #flushedView}, with upper bounds for its size. */
    public MvccStore.FlushedView flushedViewWithBounds() {
        return withCurrentState(state -> state.store.flushedView());
    }

    /**
     * Returns {@link EtcdError#NO_SPACE} if the request would exceed this member's space quota, in which case the
     * caller must raise the alarm (spec MT-6). Returns null if it may be proposed. Alarms are checked at apply time, so
     * that all members agree (spec MT-7, MT-8).
     */
    public @Nullable EtcdError checkQuota(InternalRaftRequest request) {
        if (options.quotaBytes() <= 0) return null;
        long costBytes = SpaceCost.of(request);
        return costBytes > 0 && current.backend.sizeBytes() + costBytes >= options.quotaBytes()
                ? EtcdError.NO_SPACE
                : null;
    }

    /** Returns the minimum TTL of leases granted through this member (spec L-2). */
    public long minLeaseTtlSeconds() {
        return options.minLeaseTtlSeconds();
    }

    /** Returns whether an applied NOSPACE alarm blocks the request (spec MT-7). */
    public boolean isBlockedByNoSpaceAlarm(InternalRaftRequest request) {
        return current.alarms.isBlockedByNoSpace(request);
    }

    /**
     * Returns whether this store is known to be corrupt. It must not be read or applied to until a newer one is
     * installed.
     */
    public boolean isCorrupt() {
        return current.corrupt;
    }

    /** Durably marks this store as corrupt. Blocking I/O. */
    public void markCorrupt() {
        current.markCorrupt();
    }

    /** Returns the current store. A caller that keeps it may find its backend closed after a snapshot is installed. */
    public MvccStore store() {
        return current.store;
    }

    /** Returns the leases of the current store. Do not keep the result. */
    public LeaseView leases() {
        return current.leases;
    }

    /** Returns a view that always shows the current members, so callers may keep it. */
    public MembershipView members() {
        return members;
    }

    /** Returns the alarms of the current store. Do not keep the result. */
    public AlarmView alarms() {
        return current.alarms;
    }

    /** Returns the current users, roles and permissions. */
    public AuthState auth() {
        return current.auth.current();
    }

    /** Returns the checks for a caller, against the current permissions. */
    public AuthChecks checks(AuthInfo caller) {
        var state = current;
        return new AuthChecks(state.auth.current(), caller, state.leases);
    }

    /** Returns the simple tokens of the current store. Do not keep the result. */
    public SimpleTokens tokens() {
        return current.tokens;
    }

    /** Returns the heap used by records that are applied but not flushed, in bytes. */
    public long bufferedBytes() {
        return current.backend.bufferedBytes();
    }

    /** Returns the physical size in bytes (spec MT-9). */
    public long dbSizeBytes() {
        return current.store.sizeBytes();
    }

    /** Returns the part of {@link #dbSizeBytes} that is used by uncompacted records. */
    public long dbSizeInUseBytes() {
        var store = current.store;
        return Math.min(store.sizeInUseBytes() + METADATA_BYTES, store.sizeBytes());
    }

    /**
     * Returns the space of deleted records to the file system, concurrently with reads and writes. Blocking I/O that
     * may take long.
     *
     * @param pause see {@link MvccStore#defragment}
     */
    public void defragment(LongConsumer pause) {
        withCurrentState(state -> {
            state.store.defragment(pause);
            return state;
        });
    }

    /** Flushes and closes the store. Call it after the last read has finished. */
    @Override
    public void close() {
        var state = current;
        state.consistentIndex.writeIfAdvanced(state.backend);
        state.backend.close();
    }
}
