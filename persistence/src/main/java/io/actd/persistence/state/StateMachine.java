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
 * The state that the log determines: pairs, leases, alarms, members, cluster version, users. Applying the same entries in the
 * same order gives the same state and the same answers on every member.
 *
 * <p>{@link #apply}, {@link #install} and {@link #beginFlush} belong to one writer thread; every other method may be called from
 * any thread.
 */
public final class StateMachine implements AutoCloseable {
    /** About the size of the rows that are not pairs: marks, members, the cluster's version. */
    private static final long METADATA_BYTES = 1024;

    private static final ApplyResult NOTHING = new ApplyResult(0, null, null, null, List.of(), null, false, "");

    /**
     * @param memberId this member
     * @param clusterId its cluster
     * @param quotaBytes space quota, 0 or less: none (spec MT-5)
     * @param minLeaseTtlSeconds smallest lease life (spec L-2)
     * @param maxLearners how many learners the cluster may have (spec M-5)
     * @param version what this server speaks
     */
    public record Options(
            long memberId,
            long clusterId,
            long quotaBytes,
            long minLeaseTtlSeconds,
            int maxLearners,
            ServerVersion version) {
        /** Options with at most one learner, and the version of this build. */
        public Options(long memberId, long clusterId, long quotaBytes, long minLeaseTtlSeconds) {
            this(memberId, clusterId, quotaBytes, minLeaseTtlSeconds, 1, ServerVersion.CURRENT);
        }
    }

    // The state is replaced as a whole when a store from the leader is installed. A read that began on the old store
    // ends there, or begins anew if the old engine was closed meanwhile.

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

    /** Opens the applied state; blocking I/O. */
    public static StateMachine open(
            BufferedBackend backend, Environment environment, Options options, ResponseHeaders headers) {
        return new StateMachine(
                new AppliedState(backend, environment, options, headers), environment, options, headers);
    }

    /** The state on one store: one that is to be installed, or one that was replaced. */
    public static final class LoadedStore implements AutoCloseable {
        private final AppliedState state;

        private LoadedStore(AppliedState state) {
            this.state = state;
        }

        /** The last applied entry, and the membership as of that entry. */
        public SnapshotMetadata snapshotMetadata() {
            return state.snapshotMetadata();
        }

        /**
         * Waits for reads that are under way on it, then closes its engine without flushing. Blocking; not for the one in
         * use.
         */
        @Override
        public void close() {
            state.backend.discard();
        }
    }

    /** Loads the state on another store, which is to replace this one. Any thread; blocking I/O. */
    public LoadedStore load(BufferedBackend other) {
        return new LoadedStore(new AppliedState(other, environment, options, headers));
    }

    /**
     * Goes on with a newer store, received from the leader (§7). Writer thread.
     *
     * @return what was replaced, to be closed once its last flush has ended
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

    /** Index of the last entry applied, of any kind; 0 if none (meta consistent_index, FM-68). Monotonic. */
    public long appliedIndex() {
        return current.consistentIndex.index();
    }

    /** Term of that entry. */
    public long appliedTerm() {
        return current.consistentIndex.term();
    }

    /** The membership as of {@link #appliedIndex}. */
    public Membership membership() {
        return current.cluster.membership();
    }

    /** Applied index, its term and the membership together; writer thread. */
    public SnapshotMetadata snapshotMetadata() {
        return current.snapshotMetadata();
    }

    /**
     * Applies the next entry, whose index must be {@code appliedIndex() + 1}. Never fails for what a client sent:
     * refusals are values. Anything thrown means this member can not go on.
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
        if (payload.bytes().length == 0) return NOTHING; // a new leader's entry (§8, spec FM-15)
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

    /** Cuts a flush that holds everything applied so far with the consistent index; null if there is nothing new. */
    public BufferedBackend.@Nullable Flush beginFlush() {
        var state = current;
        return state.consistentIndex.writeIfAdvanced(state.backend) ? state.backend.beginFlush() : null;
    }

    /** Answers a Range from the present state: no waiting for a read index here (spec store.md). */
    public Outcome range(RangeRequest request) {
        return serve(state -> state.executor.range(request));
    }

    /** Whether a Range has to read so much that no other request should wait behind it. This check itself reads little. */
    public boolean isLong(RangeRequest request) {
        return !request.getRangeEnd().isEmpty() && isLong(Stream.of(request));
    }

    /** As {@link #isLong(RangeRequest)}, for the compares and both branches of a read-only Txn together. */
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
     * Begins to read the response to a Range from the present state. The result must be closed.
     *
     * @param memory the share from which the reader takes its memory
     * @throws RequestException if the revision is not available, or the share is exhausted
     */
    public ResponseReader openRange(RangeRequest request, MemoryBudgets.Share memory) {
        return retryIfCompacted(state -> state.executor.deferredRange(request).open(memory));
    }

    /** As {@link #openRange}, for a read-only Txn. Evaluates its compares: blocking I/O. */
    public ResponseReader openTxn(TxnRequest request, MemoryBudgets.Share memory) {
        return retryIfCompacted(state -> state.executor.txns().read(request).open(memory));
    }

    /**
     * Answers a read-only Txn from the present state, at one revision (spec TX-17). {@link EtcdError#TOO_MANY_REQUESTS} if it is {@link
     * #isLong(TxnRequest) long}, which a write can make it after that check.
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

    /** Repeats a read that a compaction has overtaken. The next attempt reads at a newer revision, or reports the compaction. */
    private <T> T retryIfCompacted(Function<AppliedState, T> read) {
        while (true) {
            try {
                return withCurrentState(read);
            } catch (ReadCompactedException e) {
                // try again
            }
        }
    }

    /** Blocking I/O. */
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

    /** Blocking I/O. Members agree only if nothing is applied or compacted meanwhile (spec MT-14). */
    public Outcome hash() {
        return serve(state -> {
            long revision = state.store.revision(); // when hashing begins (spec H-2)
            return Outcome.success(HashResponse.newBuilder()
                    .setHeader(headers.at(revision))
                    .setHash(state.backend.hash())
                    .build());
        });
    }

    /** All rows as of the last flush, in the engine; at least what was reported as durable. Must be closed. */
    public Backend.View flushedView() {
        return withCurrentState(state -> state.backend.flushedView());
    }

    /** The same, with how much it is at most. */
    public MvccStore.FlushedView flushedViewWithBounds() {
        return withCurrentState(state -> state.store.flushedView());
    }

    /**
     * {@link EtcdError#NO_SPACE} if the request would exceed the space quota of this member, which is then to raise the
     * alarm (spec MT-6); null if it may be proposed. Alarms are looked at when a command is applied, where all members
     * agree about them (spec MT-7, MT-8).
     */
    public @Nullable EtcdError checkQuota(InternalRaftRequest request) {
        if (options.quotaBytes() <= 0) return null;
        long costBytes = SpaceCost.of(request);
        return costBytes > 0 && current.backend.sizeBytes() + costBytes >= options.quotaBytes()
                ? EtcdError.NO_SPACE
                : null;
    }

    /** The smallest life of leases granted through this member, in seconds (spec L-2). */
    public long minLeaseTtlSeconds() {
        return options.minLeaseTtlSeconds();
    }

    /** Whether a NOSPACE alarm, as applied here, stops the request (spec MT-7). */
    public boolean isBlockedByNoSpaceAlarm(InternalRaftRequest request) {
        return current.alarms.isBlockedByNoSpace(request);
    }

    /**
     * Whether this store holds wrong data. Nothing is to be read from it, and nothing is applied to it, until a newer one is
     * installed.
     */
    public boolean isCorrupt() {
        return current.corrupt;
    }

    /** Marks this store as corrupt, also for the time after a restart. Any thread; blocking I/O. */
    public void markCorrupt() {
        current.markCorrupt();
    }

    /** The present store. A caller that reads it step by step may find its engine closed, because a newer store was installed. */
    public MvccStore store() {
        return current.store;
    }

    /** The present state; to be fetched again for each use. */
    public LeaseView leases() {
        return current.leases;
    }

    /** Always the present members, so callers may keep this object. */
    public MembershipView members() {
        return members;
    }

    /** The present state; to be fetched again for each use. */
    public AlarmView alarms() {
        return current.alarms;
    }

    /** The present users and rights. */
    public AuthState auth() {
        return current.auth.current();
    }

    /** The rights of the caller at this moment. */
    public AuthChecks checks(AuthInfo caller) {
        var state = current;
        return new AuthChecks(state.auth.current(), caller, state.leases);
    }

    /** The logins known here; to be fetched again for each use. */
    public SimpleTokens tokens() {
        return current.tokens;
    }

    /** Bytes applied but not flushed. */
    public long bufferedBytes() {
        return current.backend.bufferedBytes();
    }

    /** Physical size in bytes (spec MT-9). */
    public long dbSizeBytes() {
        return current.store.sizeBytes();
    }

    /** The part of {@link #dbSizeBytes} that the rows themselves take. */
    public long dbSizeInUseBytes() {
        var store = current.store;
        return Math.min(store.sizeInUseBytes() + METADATA_BYTES, store.sizeBytes());
    }

    /**
     * Gives the space of removed rows back to the file system while others read and write. Blocking I/O, may take long.
     *
     * @param pause as in {@link MvccStore#defragment}
     */
    public void defragment(LongConsumer pause) {
        withCurrentState(state -> {
            state.store.defragment(pause);
            return state;
        });
    }

    /** Flushes and closes; writer thread, after the last read ended. */
    @Override
    public void close() {
        var state = current;
        state.consistentIndex.writeIfAdvanced(state.backend);
        state.backend.close();
    }
}
