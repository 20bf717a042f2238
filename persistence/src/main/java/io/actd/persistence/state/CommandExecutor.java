package io.actd.persistence.state;

import io.actd.persistence.mvcc.MvccStore;
import io.actd.protocol.EtcdError;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestHeader;
import java.util.TreeSet;

/** Checks alarms and permissions, and dispatches each command to the executor for its kind (spec FM-38). */
final class CommandExecutor {
    /** The state that commands read and modify. */
    record Tables(
            MvccStore store,
            LeaseTable leases,
            AlarmTable alarms,
            ClusterTable cluster,
            AuthTable auth,
            QuotaTable quotas) {}

    private final MvccStore store;
    private final AlarmTable alarms;
    private final QuotaTable quotas;
    private final KvExecutor kv;
    private final TxnExecutor txns;
    private final LeaseExecutor leases;
    private final PutOptionsExecutor putOptions;
    private final UndoExecutor undos;
    private final ClusterExecutor cluster;
    private final LeaseView leaseView;
    private final AuthTable authTable;
    private final AuthExecutor auth;
    private final ResponseHeaders headers;
    private final RequestDeduplicator requests;

    CommandExecutor(
            Tables tables,
            ClusterExecutor cluster,
            AuthExecutor auth,
            RequestDeduplicator requests,
            ResponseHeaders headers,
            long minLeaseTtlSeconds) {
        this.store = tables.store();
        this.alarms = tables.alarms();
        this.quotas = tables.quotas();
        this.leaseView = tables.leases();
        this.authTable = tables.auth();
        this.cluster = cluster;
        this.auth = auth;
        this.requests = requests;
        this.headers = headers;
        this.kv = new KvExecutor(store, tables.leases(), quotas, headers);
        this.txns = new TxnExecutor(store, tables.leases(), quotas, kv, headers);
        this.undos = new UndoExecutor(store, tables.leases(), alarms, quotas, headers);
        this.leases = new LeaseExecutor(store, tables.leases(), headers, tables.cluster(), minLeaseTtlSeconds);
        this.putOptions = new PutOptionsExecutor(store, tables.leases());
    }

    TxnExecutor txns() {
        return txns;
    }

    /**
     * Executes a command.
     *
     * @throws IllegalStateException if this server does not know the command or one of its fields
     */
    CommandResult execute(InternalRaftRequest proposed) {
        if (!proposed.getUnknownFields().asMap().isEmpty()) throw unknown(proposed);
        var command = PutRewriter.rewrite(proposed, store.revision() + 1);
        var alarm = alarms.check(command);
        boolean hasId = !command.getClientRequestId().isEmpty();
        var forbidden = hasId && alarm == EtcdError.NO_SPACE ? null : alarm; // a retry needs no space
        if (forbidden == null && authTable.current().enabled())
            forbidden = checks(command.getHeader()).check(command);
        if (forbidden != null) return CommandResult.failure(forbidden);
        return hasId ? requests.execute(command, alarm, this::executeAdmitted) : executeAdmitted(command);
    }

    private CommandResult executeAdmitted(InternalRaftRequest command) {
        return putOptions.execute(command, this::dispatch);
    }

    private CommandResult dispatch(InternalRaftRequest command) {
        if (command.hasPut()) return kv.put(command.getPut());
        if (command.hasTxn()) return txns.write(command.getTxn());
        if (command.hasDeleteRange()) return kv.deleteRange(command.getDeleteRange());
        if (command.hasCompaction()) return kv.compact(command.getCompaction());
        if (command.hasLeaseGrant())
            return leases.grant(command.getLeaseGrant(), command.getHeader().getID());
        if (command.hasLeaseRevoke()) return leases.revoke(command.getLeaseRevoke(), command.getLeaseGrantIdsList());
        if (command.hasLeaseCheckpoint())
            return leases.checkpoint(command.getLeaseCheckpoint(), command.getLeaseGrantIdsList());
        if (command.hasAlarm()) return alarms.execute(command, headers, store);
        if (command.hasQuotaSet()) return quotas.set(command.getQuotaSet().getQuota(), headers);
        if (command.hasUndo()) return undos.execute(command.getUndo(), checks(command.getHeader()));
        if (command.hasClusterMemberAttrSet()) return cluster.publish(command.getClusterMemberAttrSet());
        if (command.hasClusterVersionSet()) return cluster.setVersion(command.getClusterVersionSet());
        if (command.hasDowngradeInfoSet()) return cluster.setDowngrade(command.getDowngradeInfoSet());
        // Only very old versions of etcd put a read into the log. No client of actd waits for its key-values.
        if (command.hasRange()) return CommandResult.success(RangeResponse.getDefaultInstance());
        var result = auth.execute(command);
        if (result == null) throw unknown(command);
        return result;
    }

    private AuthChecks checks(RequestHeader header) {
        var caller = new AuthInfo(header.getUsername(), header.getAuthRevision());
        return new AuthChecks(authTable.current(), caller, leaseView);
    }

    private IllegalStateException unknown(InternalRaftRequest command) {
        var fields = new TreeSet<>(command.getUnknownFields().asMap().keySet());
        for (var field : command.getAllFields().keySet()) fields.add(field.getNumber());
        return cluster.unknown("a command with the fields " + fields);
    }
}
