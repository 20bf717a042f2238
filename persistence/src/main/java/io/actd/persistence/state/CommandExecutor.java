package io.actd.persistence.state;

import io.actd.persistence.mvcc.KeyRange;
import io.actd.persistence.mvcc.MvccStore;
import io.actd.persistence.mvcc.ReadRevision;
import io.actd.persistence.state.DeferredResponse.Read;
import io.actd.protocol.Outcome;
import io.actd.protocol.RequestException;
import io.actd.protocol.api.InternalRaftRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.RangeResponse;
import io.actd.protocol.api.RequestHeader;
import java.util.TreeSet;

/** Checks alarms and permissions, and dispatches each command to the executor for its kind (spec FM-38). */
final class CommandExecutor {
    private final MvccStore store;
    private final AlarmTable alarms;
    private final KvExecutor kv;
    private final TxnExecutor txns;
    private final LeaseExecutor leases;
    private final ClusterExecutor cluster;
    private final LeaseView leaseView;
    private final AuthTable authTable;
    private final AuthExecutor auth;
    private final ResponseHeaders headers;

    CommandExecutor(
            MvccStore store,
            LeaseTable leases,
            AlarmTable alarms,
            ClusterTable members,
            ClusterExecutor cluster,
            AuthTable authTable,
            AuthExecutor auth,
            ResponseHeaders headers,
            long minLeaseTtlSeconds) {
        this.store = store;
        this.alarms = alarms;
        this.cluster = cluster;
        this.leaseView = leases;
        this.authTable = authTable;
        this.auth = auth;
        this.headers = headers;
        this.kv = new KvExecutor(store, leases, headers);
        this.txns = new TxnExecutor(store, leases, kv, headers);
        this.leases = new LeaseExecutor(store, leases, headers, members, minLeaseTtlSeconds);
    }

    TxnExecutor txns() {
        return txns;
    }

    /**
     * Executes a command.
     *
     * @throws IllegalStateException if this server does not know the command or one of its fields
     */
    CommandResult execute(InternalRaftRequest command) {
        if (!command.getUnknownFields().asMap().isEmpty()) throw unknown(command);
        var forbidden = alarms.check(command);
        if (forbidden == null && authTable.current().enabled())
            forbidden = checks(command.getHeader()).check(command);
        if (forbidden != null) return CommandResult.failure(forbidden);
        if (command.hasPut()) return kv.put(command.getPut());
        if (command.hasTxn()) return txns.write(command.getTxn());
        if (command.hasDeleteRange()) return kv.deleteRange(command.getDeleteRange());
        if (command.hasCompaction()) return kv.compact(command.getCompaction());
        if (command.hasLeaseGrant())
            return leases.grant(command.getLeaseGrant(), command.getHeader().getID());
        if (command.hasLeaseRevoke()) return leases.revoke(command.getLeaseRevoke(), command.getLeaseGrantIdsList());
        if (command.hasLeaseCheckpoint())
            return leases.checkpoint(command.getLeaseCheckpoint(), command.getLeaseGrantIdsList());
        if (command.hasAlarm()) return alarms.execute(command.getAlarm(), headers, store);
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

    Outcome range(RangeRequest request) {
        var range = KeyRange.of(request.getKey(), request.getRangeEnd());
        var result = store.range(range, request.getRevision(), RangeAssembler.fetchLimit(request));
        if (result.error() != null) return Outcome.failure(result.error());
        return Outcome.success(RangeAssembler.assemble(request, result)
                .setHeader(headers.at(result.storeRevision()))
                .build());
    }

    /**
     * Like {@link #range}, but reads no key-values yet. Throws {@link RequestException} if the revision is not
     * available.
     */
    DeferredResponse deferredRange(RangeRequest request) {
        long revision = store.revision();
        var error = store.checkRevision(request.getRevision());
        if (error != null) throw new RequestException(error);
        store.operations().recordRead(1);
        var reads = new DeferredResponse.Builder();
        reads.add(Read.of(request, ReadRevision.of(revision)));
        long header = Math.max(revision, request.getRevision());
        return reads.build(
                store, RangeResponse.newBuilder().setHeader(headers.at(header)).build());
    }

    private IllegalStateException unknown(InternalRaftRequest command) {
        var fields = new TreeSet<>(command.getUnknownFields().asMap().keySet());
        for (var field : command.getAllFields().keySet()) fields.add(field.getNumber());
        return cluster.unknown("a command with the fields " + fields);
    }
}
