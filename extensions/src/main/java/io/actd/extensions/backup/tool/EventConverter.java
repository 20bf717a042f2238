package io.actd.extensions.backup.tool;

import com.google.protobuf.Message;
import io.actd.extensions.quota.QuotaTable;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.Quota;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.StateView;
import io.actd.statemachine.auth.AuthState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Migrates a backup that has watch events instead of a log. actd 0.1.0 wrote those, and 0.2.0 did so for etcd. The
 * events of each revision become one log entry, which writes the same records as the server did. The files are only
 * read.
 *
 * <p>The server has accepted every saved write, so nothing in the snapshot may reject one. Its alarms are therefore
 * disarmed, and its quotas are lifted until {@link #finish}.
 */
final class EventConverter {
    /** For a lease that had ended before the backup could ask for its TTL. */
    private static final long UNKNOWN_TTL_SECONDS = 60;

    private final StateView state;
    private final List<InternalRaftRequest.Builder> commands = new ArrayList<>();
    /** The operations of the next revision, which may span several responses. */
    private final TxnRequest.Builder txn = TxnRequest.newBuilder();

    private final List<Quota> liftedQuotas = new ArrayList<>();
    /** The TTLs that the backup has saved, by lease ID. */
    private final Map<Long, Long> ttlSeconds = new HashMap<>();

    private final Set<Long> grantedLeases = new TreeSet<>();
    private long nextRevision;
    private long lastMillis;
    private boolean used;
    private boolean limitsLifted;

    /** @param state has the snapshot, and gets the entries */
    EventConverter(StateView state) {
        this.state = state;
        this.nextRevision = state.appliedRevision() + 1;
    }

    /** Returns whether any record was converted. */
    boolean wasUsed() {
        return used;
    }

    /**
     * Returns the entries for the next record of the backup. Those of all earlier records must have been applied.
     *
     * @param millis when the record was saved, which becomes the time of its revisions
     * @throws IOException if revisions are missing
     */
    ReadLogResponse toPage(Message record, long millis) throws IOException {
        used = true;
        lastMillis = millis;
        if (record instanceof LeaseTimeToLiveResponse lease) ttlSeconds.put(lease.getID(), lease.getGrantedTTL());
        if (record instanceof WatchResponse response) add(response);
        return takePage();
    }

    /**
     * Returns the entries that end a restore, which write no revision. They set the quotas again. They also revoke the
     * leases that are newer than the snapshot and have no key, because the backup does not record revocations.
     */
    ReadLogResponse finish() {
        for (var quota : liftedQuotas) command().getQuotaSetBuilder().setQuota(quota);
        for (long id : grantedLeases) {
            if (!state.leases().keysOf(id).iterator().hasNext()) {
                command().getLeaseRevokeBuilder().setID(id);
            }
        }
        return takePage();
    }

    private void add(WatchResponse response) throws IOException {
        if (response.getCanceled()) { // this watch has only asked for the compact revision
            long revision = Math.min(response.getCompactRevision(), nextRevision - 1);
            if (revision > 0) command().getCompactionBuilder().setRevision(revision);
            return;
        }
        if (response.getCreated()) txn.clear(); // a new watch sends an incomplete revision again
        for (var event : response.getEventsList()) {
            long revision = event.getKv().getModRevision();
            if (revision < nextRevision) continue;
            if (revision > nextRevision) commit();
            if (revision > nextRevision) {
                throw new IOException("changes from revision " + nextRevision + " on are missing");
            }
            add(event);
        }
        if (!response.getFragment()) commit();
    }

    private void add(Event event) {
        var kv = event.getKv();
        var operation = txn.addSuccessBuilder();
        if (event.getType() == Event.EventType.DELETE) {
            operation.getRequestDeleteRangeBuilder().setKey(kv.getKey());
        } else {
            operation
                    .getRequestPutBuilder()
                    .setKey(kv.getKey())
                    .setValue(kv.getValue())
                    .setLease(kv.getLease());
        }
    }

    private void commit() {
        if (txn.getSuccessCount() == 0) return;
        if (!limitsLifted) liftLimits();
        for (var operation : txn.getSuccessList()) {
            grant(operation.getRequestPut().getLease());
        }
        command().setTxn(txn.build());
        txn.clear();
        nextRevision++;
    }

    private void grant(long id) {
        if (id == 0 || state.leases().exists(id) || !grantedLeases.add(id)) return;
        command().getLeaseGrantBuilder().setID(id).setTTL(ttlSeconds.getOrDefault(id, UNKNOWN_TTL_SECONDS));
    }

    private void liftLimits() {
        limitsLifted = true;
        for (var alarm : state.alarms().active(AlarmType.NONE)) {
            command()
                    .getAlarmBuilder()
                    .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                    .setMemberID(alarm.getMemberID())
                    .setAlarm(alarm.getAlarm());
        }
        for (var usage : QuotaTable.of(state.current()).list(null)) {
            liftedQuotas.add(usage.getQuota());
            command()
                    .getQuotaSetBuilder()
                    .getQuotaBuilder()
                    .setPrefix(usage.getQuota().getPrefix());
        }
    }

    private InternalRaftRequest.Builder command() {
        commands.add(InternalRaftRequest.newBuilder());
        return commands.getLast();
    }

    private ReadLogResponse takePage() {
        var header = RequestHeader.newBuilder()
                .setUsername(AuthState.ROOT)
                .setAuthRevision(state.auth().revision());
        var page = ReadLogResponse.newBuilder().setAfterIndex(state.appliedIndex());
        for (var command : commands) {
            var entry = command.setHeader(header).setUnixMillis(lastMillis).build();
            page.addEntriesBuilder().setTerm(Math.max(1, state.appliedTerm())).setPayload(entry.toByteString());
        }
        commands.clear();
        return page.build();
    }
}
