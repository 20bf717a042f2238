package io.actd.actors;

import io.actd.actors.api.MemberEvent;
import io.actd.actors.member.MemberConfig;
import io.actd.actors.member.MemberDependencies;
import io.actd.persistence.backend.CorruptStoreException;
import io.actd.persistence.backend.buffer.BufferedBackend;
import io.actd.persistence.wal.WalRecovery;
import io.actd.protocol.ServerVersion;
import io.actd.raft.Entry;
import io.actd.raft.LogRollbackException;
import io.actd.raft.Membership;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.range.ResponseHeaders;
import io.actd.statemachine.snapshot.StoreDirectories;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the store that belongs to a WAL. A corrupt store costs the member neither its log nor its vote (ADR 25).
 * Blocking I/O.
 *
 * @param forced whether the member starts with {@code --force-new-cluster}
 */
record StoreOpener(
        MemberConfig config,
        MemberDependencies dependencies,
        StoreDirectories stores,
        WalRecovery log,
        ResponseHeaders headers,
        boolean forced) {
    private static final Logger LOG = LoggerFactory.getLogger(StoreOpener.class);

    /** The applied state, and the directory of its store. */
    record Opened(StateMachine state, String name) {}

    /**
     * Returns the stored state, an empty one if the WAL can rebuild a corrupt store, or a corrupt one that awaits a
     * snapshot.
     *
     * @throws CorruptStoreException if the store is corrupt, and no other voter could replace it
     * @throws LogRollbackException if the WAL has lost entries
     */
    Opened open() {
        try {
            return load(stores.openFor(log));
        } catch (CorruptStoreException e) {
            if (log.snapshot().index() == 0) {
                LOG.error(
                        "local store is corrupt: {}; rebuilding it from the WAL, which has all entries",
                        e.getMessage());
                return load(stores.recreateInitial());
            }
            boolean membersChanged = log.entries().stream().anyMatch(entry -> entry.type() == Entry.Type.CONF_CHANGE);
            if (forced || (isAlone(log.snapshot().membership()) && !membersChanged)) {
                throw new CorruptStoreException(
                        e.getMessage() + "; no other voter has a copy, so " + MemberEvent.RecordsLost.ADVICE);
            }
            var reason = String.valueOf(e.getMessage());
            return new Opened(
                    StateMachine.withoutStore(log.snapshot(), reason, dependencies.environment(), options(), headers),
                    stores.keepUnusable());
        }
    }

    private Opened load(StoreDirectories.OpenStore store) {
        var environment = dependencies.environment();
        try {
            var state = StateMachine.open(
                    new BufferedBackend(store.backend(), environment.failpoints()), environment, options(), headers);
            boolean storeIsAhead = state.view().appliedIndex() > log.lastIndex()
                    && state.view().members().find(log.metadata().memberId()) != null;
            if (!storeIsAhead) StoreDirectories.requireMatch(store, log);
            else if (!forced) throw logEndsBefore(state);
            if (state.view().isCorrupt() && (forced || isAlone(state.view().membership()))) {
                throw new CorruptStoreException("the store " + store.name() + " is marked as corrupt");
            }
            return new Opened(state, store.name());
        } catch (Throwable failure) {
            try (var backend = store.backend()) {
                throw failure;
            }
        }
    }

    private boolean isAlone(Membership membership) {
        return membership.isLoneVoter(log.metadata().memberId());
    }

    private StateMachine.Options options() {
        return new StateMachine.Options(
                config.quotaBytes(),
                config.minLeaseTtlSeconds(),
                config.reconfiguration().maxLearners(),
                ServerVersion.parse(config.serverVersion()),
                dependencies.extensions().state());
    }

    private LogRollbackException logEndsBefore(StateMachine state) {
        return new LogRollbackException("the log in " + config.walDir() + " ends at entry " + log.lastIndex()
                + ", but the store holds entry " + state.view().appliedIndex()
                + ": synced records of the log are missing"
                + " (if no other member has the data, --force-new-cluster continues from the store)");
    }
}
