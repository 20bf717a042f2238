package io.actd.extensions.standby;

import com.google.common.collect.Iterables;
import com.google.protobuf.Empty;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.revision.RevisionRecord;
import io.actd.protocol.EtcdError;
import io.actd.protocol.Feature;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.StandbyUpdate;
import io.actd.protocol.extension.StandbyState;
import io.actd.protocol.extension.StandbyState.Phase;
import io.actd.statemachine.auth.AuthState;
import io.actd.statemachine.cluster.ClusterTable;
import io.actd.statemachine.lease.LeaseTable;
import io.actd.statemachine.operation.Command;
import io.actd.statemachine.operation.Command.Writes;
import io.actd.statemachine.operation.Permissions;
import io.actd.statemachine.operation.State;

/**
 * Applies what a member has read from the source, or moves the standby to another phase. An update names the revision
 * or the epoch that it follows, so one that is repeated or late fails with {@code STANDBY_CHANGED}.
 */
record Update(StandbyUpdate request) implements Command.Internal {
    /** Leaves room for all later writes. */
    static final long MAX_REVISION = 1L << 61;

    /** The TTL of a lease that no poll has seen. It matters only after a forced takeover. */
    private static final long UNKNOWN_TTL_SECONDS = 60;

    /** No quota may reject what the source has accepted, so no key is declared. */
    private static final Writes COPIED = new Writes.Events(action -> {});

    private static final Result DONE = Result.of(Empty.newBuilder());

    /** Returns whether no client has stored anything. */
    static boolean isUnused(State state) {
        var auth = AuthState.of(state);
        return state.store().revision() == 1
                && LeaseTable.of(state).count() == 0
                && auth.userNames().isEmpty()
                && auth.roleNames().isEmpty();
    }

    @Override
    public Effect evaluate(State state, Permissions caller) {
        var standby = StandbyTable.of(state).state();
        var phase = standby.getPhase();
        require(request.hasRecords() || request.hasCompactRevision() || request.getEpoch() == standby.getEpoch());
        require(request.hasState()
                || phase == Phase.SEEDING
                || StandbyTable.follows(phase)
                || (request.hasLeases() && phase == Phase.PROMOTED));
        Effect effect =
                switch (request.getUpdateCase()) {
                    case STATE -> changeState(state, standby);
                    case RECORDS -> copyRecords(state, phase == Phase.SEEDING);
                    case LEASES -> copyLeases(LeaseTable.of(state), phase == Phase.PROMOTED);
                    case USERS -> () -> copyUsers(state);
                    case COMPACT_REVISION -> compact(state.store(), phase == Phase.SEEDING);
                    case UPDATE_NOT_SET -> throw new RequestException(EtcdError.INVALID_REQUEST);
                };
        return Effect.writing(COPIED, () -> {
            var result = effect.apply();
            StandbyTable.of(state).onUpdated();
            return result;
        });
    }

    private static void require(boolean isCurrent) {
        EtcdError.STANDBY_CHANGED.throwIf(!isCurrent);
    }

    private Effect changeState(State state, StandbyState before) {
        var change = request.getState();
        var phase = change.getPhase();
        long revision = state.store().revision();
        long bump = request.getBumpRevision();
        var next = before.toBuilder();
        if (phase != Phase.NONE) {
            require(StandbyTable.successors(before.getPhase()).contains(phase));
            require(before.getPhase() != Phase.NONE || isUnused(state));
            require(phase != Phase.PROMOTED || change.getPromotedRevision() == revision);
            if (phase == Phase.SEEDING) next.clear();
            next.setEpoch(before.getEpoch() + 1).clearProgress().clearProblem();
        }
        boolean forced = phase == Phase.FINISHED && before.getPhase() != Phase.PROMOTED;
        require(forced ? bump > 0 && bump < MAX_REVISION : bump == 0);
        if (forced) next.setPromotedRevision(revision);
        return () -> {
            var table = StandbyTable.of(state);
            table.setState(next.mergeFrom(change).build());
            if (phase == Phase.PROMOTED || phase == Phase.FINISHED) table.deleteFragments();
            if (phase == Phase.FINISHED) {
                var leases = LeaseTable.of(state);
                leases.all().forEach(lease -> release(leases, lease));
            }
            return forced ? bumpTo(state.store(), revision + bump) : DONE;
        };
    }

    /** Does what a restore with {@code --bump-revision} and {@code --mark-compacted} does. */
    private static Result bumpTo(MvccStore store, long revision) {
        store.skipTo(revision - 1);
        var txn = store.write();
        txn.copy(RevisionRecord.keyOf(revision, 0), new byte[0]);
        store.compact(txn.commit());
        return withoutEvents(store);
    }

    private Effect compact(MvccStore store, boolean seeding) {
        long revision = request.getCompactRevision();
        // The last record of a snapshot may be older than its compaction.
        require(revision <= (seeding ? MAX_REVISION : store.revision()));
        return () -> {
            store.skipTo(revision);
            store.compact(revision);
            return seeding ? withoutEvents(store) : DONE;
        };
    }

    /** Returns a result that makes watchers read the new revisions from the store. */
    private static Result withoutEvents(MvccStore store) {
        return DONE.withOmittedEvents(store.revision());
    }

    /** After the seeding an entry has one revision, as those of clients do, so a backup can be restored to each. */
    private Effect copyRecords(State state, boolean seeding) {
        var table = StandbyTable.of(state);
        var batch = request.getRecords();
        long revision = state.store().revision();
        require(batch.getAfterRevision() == revision && batch.getRecordsCount() > 0);
        require(batch.getAfterKey().isEmpty() || batch.getAfterKey().equals(table.lastFragmentKey()));
        var previous = batch.getAfterKey().isEmpty()
                ? RevisionRecord.keyOf(revision, Integer.MAX_VALUE)
                : batch.getAfterKey().toByteArray();
        for (var sent : batch.getRecordsList()) {
            var record = decode(sent);
            boolean valid = record.isValid(MAX_REVISION)
                    && record.isAfter(previous)
                    && (seeding || continues(state, batch, record));
            EtcdError.INVALID_REQUEST.throwIf(!valid, "the source has sent a malformed record");
            previous = record.key();
        }
        return () -> {
            if (batch.getAfterKey().isEmpty()) table.deleteFragments();
            if (batch.getFragment()) {
                table.addFragment(batch);
                return DONE;
            }
            var result = write(state, Iterables.concat(table.fragmentRecords(), batch.getRecordsList()), seeding);
            table.deleteFragments();
            return seeding || result.events() == null ? withoutEvents(state.store()) : result;
        };
    }

    /** Returns whether a record belongs to the next revision, or is a jump and the only record of its entry. */
    private static boolean continues(State state, StandbyUpdate.Records batch, RevisionRecord record) {
        if (!record.isPlaceholder()) return record.revision() == state.store().revision() + 1;
        return copiesJumps(state)
                && batch.getRecordsCount() == 1
                && !batch.getFragment()
                && batch.getAfterKey().isEmpty();
    }

    private static boolean copiesJumps(State state) {
        return ClusterTable.of(state).allows(Feature.REVISION_JUMP);
    }

    private static RevisionRecord decode(StandbyUpdate.Record sent) {
        return new RevisionRecord(sent.getKey().toByteArray(), sent.getValue().toByteArray());
    }

    /** Returns a result with the events of the last revision, which are null if that is a jump. */
    private static Result write(State state, Iterable<StandbyUpdate.Record> records, boolean seeding) {
        var store = state.store();
        var leases = LeaseTable.of(state);
        var txn = store.write();
        for (var sent : records) {
            var record = decode(sent);
            if (record.revision() <= store.revision()) continue; // a jump is all that its revision has
            if (record.isPlaceholder() && copiesJumps(state)) {
                txn.commit();
                store.jumpTo(record.revision());
                txn = store.write();
                continue;
            }
            if (record.revision() > store.revision() + 1) {
                txn.commit();
                store.skipTo(record.revision() - 1);
                txn = store.write();
            }
            var kv = txn.copy(record.key(), record.value()).getKv();
            // A watch reports no grants. A snapshot has all leases that still exist.
            if (!seeding && kv.getLease() != 0 && !leases.exists(kv.getLease())) {
                LeaseState.UNKNOWN.grant(leases, kv.getLease(), UNKNOWN_TTL_SECONDS);
            }
            leases.attach(kv.getKey(), kv.getLease());
        }
        return new Result(DONE.response(), null, txn.commitWithEvents());
    }

    private Effect copyLeases(LeaseTable leases, boolean promoted) {
        return () -> {
            request.getLeases().getAliveMap().forEach((id, ttlSeconds) -> {
                // After the takeover, a client may have revoked the lease here, or have granted its ID again.
                if (promoted ? LeaseState.isCopied(leases.find(id)) : id != 0) {
                    LeaseState.HELD.grant(leases, id, Math.clamp(ttlSeconds, 1, LeaseTable.MAX_TTL_SECONDS));
                }
            });
            for (long id : request.getLeases().getEndedList()) {
                var lease = leases.find(id);
                if (lease == null) continue;
                // The deletes of its keys arrive as events. Until then the lease stays.
                if (promoted) release(leases, lease);
                else if (Iterables.isEmpty(leases.keysOf(id))) leases.remove(id);
            }
            return DONE;
        };
    }

    private static void release(LeaseTable leases, LeaseTable.LeaseInfo lease) {
        if (LeaseState.isHeld(lease)) LeaseState.RELEASED.grant(leases, lease.leaseId(), lease.ttlSeconds());
    }

    private Result copyUsers(State state) {
        var users = request.getUsers();
        AuthState.replace(state, users.getEnabled(), users.getRevision(), users.getUsersList(), users.getRolesList());
        return DONE;
    }
}
