package io.actd.persistence.state;

import io.actd.persistence.backend.Bucket;
import io.actd.persistence.backend.BufferedBackend;
import io.actd.persistence.backend.WriteBatch;
import io.actd.persistence.environment.Environment;
import io.actd.persistence.environment.MemoryBudgets;
import io.actd.persistence.environment.MemoryBudgets.Budget;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.state.StateMachine.Options;
import io.actd.raft.SnapshotMetadata;

/** The tables and executors of one store. {@link StateMachine} replaces it as a whole when a snapshot is installed. */
final class AppliedState {
    private static final byte[] CORRUPT = RecordCodec.utf8("actd_corrupt");

    final BufferedBackend backend;
    final MvccStore store;
    final LeaseTable leases;
    final AlarmTable alarms;
    final QuotaTable quotas;
    final ClusterTable cluster;
    final ClusterExecutor clusterExecutor;
    final CommandExecutor executor;
    final ConsistentIndex consistentIndex;
    final AuthTable auth;
    final RevisionTimes times;
    final RequestDeduplicator requests;
    /** [persistent] see {@link StateMachine#isCorrupt} */
    volatile boolean corrupt;
    /** See {@link StateMachine#appliedRevision}. */
    volatile long appliedRevision;
    /** Tokens belong to one store: after a snapshot is installed, clients must authenticate again. */
    final SimpleTokens tokens;

    /** Loads the state from a backend. Blocking I/O. */
    AppliedState(BufferedBackend backend, Environment environment, Options options, ResponseHeaders headers) {
        this.backend = backend;
        this.leases = LeaseTable.load(backend);
        this.store =
                MvccStore.load(backend, environment, leases::attach); // after the leases, to which it attaches keys
        this.appliedRevision = store.revision();
        this.quotas = QuotaTable.load(backend, store);
        this.times = RevisionTimes.load(backend, store.revision());
        this.cluster = ClusterTable.load(backend, options.version());
        this.alarms = AlarmTable.load(backend, cluster);
        this.consistentIndex = ConsistentIndex.load(backend);
        this.clusterExecutor = new ClusterExecutor(cluster, headers, options.maxLearners());
        this.auth = AuthTable.load(backend);
        this.requests = new RequestDeduplicator(RequestTable.load(backend, cluster::allows), store, auth, headers);
        this.corrupt = backend.get(Bucket.META, CORRUPT) != null;
        this.tokens = new SimpleTokens(
                environment.clock(), environment.memory().of(Budget.TOKENS).limitBytes());
        this.executor = new CommandExecutor(
                new CommandExecutor.Tables(store, leases, alarms, cluster, auth, quotas),
                clusterExecutor,
                new AuthExecutor(auth, tokens, consistentIndex, store, headers),
                requests,
                headers,
                options.minLeaseTtlSeconds());
    }

    /** Makes the memory budgets measure this state. */
    void registerGauges(MemoryBudgets memory) {
        memory.of(Budget.STATE).measureWith(() -> store.indexBytes() + leases.heapBytes());
        memory.of(Budget.AUTH).measureWith(() -> auth.current().heapBytes() + alarms.heapBytes());
        memory.of(Budget.TOKENS).measureWith(tokens::heapBytes);
        memory.of(Budget.CACHE).measureWith(store::cacheBytes);
    }

    void markCorrupt() {
        corrupt = true;
        var batch = new WriteBatch();
        batch.put(Bucket.META, CORRUPT, CORRUPT);
        backend.writeThrough(batch);
    }

    SnapshotMetadata snapshotMetadata() {
        return new SnapshotMetadata(consistentIndex.index(), consistentIndex.term(), cluster.membership());
    }
}
