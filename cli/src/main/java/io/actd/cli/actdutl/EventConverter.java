package io.actd.cli.actdutl;

import com.google.protobuf.Message;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AlarmType;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.LeaseTimeToLiveResponse;
import io.actd.protocol.api.RequestHeader;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchResponse;
import io.actd.protocol.extension.ReadLogResponse;
import io.actd.protocol.mvcc.Event;
import io.actd.statemachine.StateMachine;
import io.actd.statemachine.auth.AuthState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the backups that actd 0.2.0 has made of etcd. They have watch events instead of a log, so this class turns them into
 * log entries: one transaction for each revision, which writes the same records as etcd did.
 */
final class EventConverter {
    /** For a lease that had ended before the backup could ask for its TTL. */
    private static final long UNKNOWN_TTL_SECONDS = 60;

    private final StateMachine state;
    private final List<InternalRaftRequest.Builder> commands = new ArrayList<>();
    /** The operations of the next revision, which may span several responses. */
    private final TxnRequest.Builder txn = TxnRequest.newBuilder();

    private long nextRevision;

    EventConverter(StateMachine state) {
        this.state = state;
        this.nextRevision = state.appliedRevision() + 1;
    }

    /** Returns the entries for the next record of the backup. The entries of all earlier records must have been applied. */
    ReadLogResponse toPage(@Nullable Message record, long millis) throws IOException {
        commands.clear();
        if (record instanceof LeaseTimeToLiveResponse lease) {
            disarmAlarms();
            grant(lease.getID(), lease.getGrantedTTL());
        }
        if (record instanceof WatchResponse response) add(response);
        var header = RequestHeader.newBuilder()
                .setUsername(AuthState.ROOT)
                .setAuthRevision(state.auth().revision());
        var page = ReadLogResponse.newBuilder().setAfterIndex(state.appliedIndex());
        for (var command : commands) {
            page.addEntriesBuilder()
                    .setTerm(Math.max(1, state.appliedTerm()))
                    .setPayload(command.setHeader(header)
                            .setUnixMillis(millis)
                            .build()
                            .toByteString());
        }
        return page.build();
    }

    private void add(WatchResponse response) throws IOException {
        if (response.getCanceled()) { // this watch has only asked for the compact revision
            long revision = Math.min(response.getCompactRevision(), nextRevision - 1);
            command().getCompactionBuilder().setRevision(revision);
            return;
        }
        if (response.getCreated()) txn.clear(); // a new watch sends an incomplete revision again
        for (var event : response.getEventsList()) {
            var kv = event.getKv();
            if (kv.getModRevision() < nextRevision) continue;
            if (kv.getModRevision() > nextRevision) commit();
            if (kv.getModRevision() > nextRevision)
                throw new IOException("changes from revision " + nextRevision + " on are missing");
            if (txn.getSuccessCount() == 0) disarmAlarms();
            var operation = txn.addSuccessBuilder();
            if (event.getType() == Event.EventType.DELETE) {
                operation.getRequestDeleteRangeBuilder().setKey(kv.getKey());
            } else {
                if (kv.getLease() != 0) grant(kv.getLease(), UNKNOWN_TTL_SECONDS);
                operation
                        .getRequestPutBuilder()
                        .setKey(kv.getKey())
                        .setValue(kv.getValue())
                        .setLease(kv.getLease());
            }
        }
        if (!response.getFragment()) commit();
    }

    private void commit() {
        if (txn.getSuccessCount() == 0) return;
        command().setTxn(txn.build());
        txn.clear();
        nextRevision++;
    }

    private void grant(long id, long ttlSeconds) {
        if (state.leases().find(id) == null)
            command().getLeaseGrantBuilder().setID(id).setTTL(ttlSeconds);
    }

    /** An alarm of the snapshot would reject the next write. Since etcd has accepted the write, the alarm had been disarmed. */
    private void disarmAlarms() {
        for (var alarm : state.alarms().active(AlarmType.NONE)) {
            command()
                    .getAlarmBuilder()
                    .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                    .setMemberID(alarm.getMemberID())
                    .setAlarm(alarm.getAlarm());
        }
    }

    private InternalRaftRequest.Builder command() {
        commands.add(InternalRaftRequest.newBuilder());
        return commands.getLast();
    }
}
