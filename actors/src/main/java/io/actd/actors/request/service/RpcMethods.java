package io.actd.actors.request.service;

import com.google.protobuf.Message;
import io.actd.actors.request.Caller;
import io.actd.actors.request.RpcMethod;
import io.actd.actors.request.auth.Authenticate;
import io.actd.actors.request.auth.HashPassword;
import io.actd.actors.request.auth.StatusAuthenticate;
import io.actd.actors.request.cluster.ClusterChange;
import io.actd.actors.request.cluster.Diagnose;
import io.actd.actors.request.cluster.Downgrade;
import io.actd.actors.request.cluster.StatusReport;
import io.actd.actors.request.kv.RangeStream;
import io.actd.actors.request.kv.WatchKeys;
import io.actd.actors.request.lease.LeaseKeepAlive;
import io.actd.actors.request.lease.LeaseList;
import io.actd.actors.request.lease.LeaseQuery;
import io.actd.actors.request.lock.ElectionLeader;
import io.actd.actors.request.lock.Observe;
import io.actd.actors.request.lock.QueueChange;
import io.actd.actors.request.maintenance.ClientActivity;
import io.actd.actors.request.maintenance.PhysicalCompact;
import io.actd.actors.request.maintenance.ReadLog;
import io.actd.actors.request.maintenance.SnapshotDownload;
import io.actd.actors.request.maintenance.StoreScan;
import io.actd.persistence.operation.Operation;
import io.actd.persistence.state.alarm.AlarmChange;
import io.actd.persistence.state.alarm.AlarmList;
import io.actd.persistence.state.auth.AuthCommand;
import io.actd.persistence.state.auth.AuthQuery;
import io.actd.persistence.state.auth.RoleCommands;
import io.actd.persistence.state.auth.UserCommands;
import io.actd.persistence.state.cluster.ManagedCommands;
import io.actd.persistence.state.cluster.MemberList;
import io.actd.persistence.state.history.Changes;
import io.actd.persistence.state.history.RevisionAt;
import io.actd.persistence.state.history.Undo;
import io.actd.persistence.state.history.UndoPreview;
import io.actd.persistence.state.kv.Decode;
import io.actd.persistence.state.kv.DeleteRange;
import io.actd.persistence.state.kv.Put;
import io.actd.persistence.state.kv.Range;
import io.actd.persistence.state.kv.ReadOnlyTxn;
import io.actd.persistence.state.kv.Search;
import io.actd.persistence.state.kv.Txn;
import io.actd.persistence.state.lease.LeaseGrant;
import io.actd.persistence.state.lease.LeaseRevoke;
import io.actd.persistence.state.quota.QuotaList;
import io.actd.persistence.state.quota.QuotaSet;
import io.actd.persistence.state.quota.Usage;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AuthDisableRequest;
import io.actd.protocol.api.AuthEnableRequest;
import io.actd.protocol.api.AuthRoleAddRequest;
import io.actd.protocol.api.AuthRoleDeleteRequest;
import io.actd.protocol.api.AuthRoleGetRequest;
import io.actd.protocol.api.AuthRoleGrantPermissionRequest;
import io.actd.protocol.api.AuthRoleListRequest;
import io.actd.protocol.api.AuthRoleRevokePermissionRequest;
import io.actd.protocol.api.AuthStatusRequest;
import io.actd.protocol.api.AuthUserAddRequest;
import io.actd.protocol.api.AuthUserChangePasswordRequest;
import io.actd.protocol.api.AuthUserDeleteRequest;
import io.actd.protocol.api.AuthUserGetRequest;
import io.actd.protocol.api.AuthUserGrantRoleRequest;
import io.actd.protocol.api.AuthUserListRequest;
import io.actd.protocol.api.AuthUserRevokeRoleRequest;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.CompactionRequest;
import io.actd.protocol.api.DefragmentRequest;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.DowngradeRequest;
import io.actd.protocol.api.HashKVRequest;
import io.actd.protocol.api.HashRequest;
import io.actd.protocol.api.LeaseGrantRequest;
import io.actd.protocol.api.LeaseKeepAliveRequest;
import io.actd.protocol.api.LeaseLeasesRequest;
import io.actd.protocol.api.LeaseRevokeRequest;
import io.actd.protocol.api.LeaseTimeToLiveRequest;
import io.actd.protocol.api.MemberAddRequest;
import io.actd.protocol.api.MemberListRequest;
import io.actd.protocol.api.MemberPromoteRequest;
import io.actd.protocol.api.MemberRemoveRequest;
import io.actd.protocol.api.MemberUpdateRequest;
import io.actd.protocol.api.MoveLeaderRequest;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.SnapshotRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.election.CampaignRequest;
import io.actd.protocol.election.LeaderRequest;
import io.actd.protocol.election.ProclaimRequest;
import io.actd.protocol.election.ResignRequest;
import io.actd.protocol.extension.ChangesRequest;
import io.actd.protocol.extension.ClientActivityRequest;
import io.actd.protocol.extension.ClusterStatusRequest;
import io.actd.protocol.extension.DecodeRequest;
import io.actd.protocol.extension.DiagnoseRequest;
import io.actd.protocol.extension.LeaseListRequest;
import io.actd.protocol.extension.MemberDrainRequest;
import io.actd.protocol.extension.MembershipSetRequest;
import io.actd.protocol.extension.QuotaListRequest;
import io.actd.protocol.extension.QuotaSetRequest;
import io.actd.protocol.extension.ReadLogRequest;
import io.actd.protocol.extension.RevisionAtRequest;
import io.actd.protocol.extension.SearchRequest;
import io.actd.protocol.extension.StatusAuthenticateRequest;
import io.actd.protocol.extension.TransferLeadershipRequest;
import io.actd.protocol.extension.UndoRequest;
import io.actd.protocol.extension.UsageRequest;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.UnlockRequest;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The API of a member: the operation of each method. Every transport and the conformance test enumerate this table. */
public final class RpcMethods {
    /** The methods by their names, by the full names of their services. */
    private static final Map<String, Map<String, RpcMethod<?>>> SERVICES = new LinkedHashMap<>();

    public static final RpcMethod<RangeRequest> RANGE = add("Range", RangeRequest.getDefaultInstance(), Range::new);
    public static final RpcMethod<RangeRequest> RANGE_STREAM =
            add("RangeStream", RangeRequest.getDefaultInstance(), RangeStream::new);
    public static final RpcMethod<PutRequest> PUT =
            add(RpcMethod.of("Put", PutRequest.getDefaultInstance(), RpcMethods::put));
    public static final RpcMethod<DeleteRangeRequest> DELETE_RANGE =
            add("DeleteRange", DeleteRangeRequest.getDefaultInstance(), DeleteRange::new);
    public static final RpcMethod<TxnRequest> TXN =
            add(RpcMethod.of("Txn", TxnRequest.getDefaultInstance(), RpcMethods::txn));
    public static final RpcMethod<WatchRequest> WATCH = add(
            method("Watch", WatchRequest.getDefaultInstance(), WatchKeys::new).with(WatchKeys::serve));
    public static final RpcMethod<AuthenticateRequest> AUTHENTICATE =
            add("Authenticate", AuthenticateRequest.getDefaultInstance(), Authenticate::new);

    static {
        add("Compact", CompactionRequest.getDefaultInstance(), PhysicalCompact::of);

        add("LeaseGrant", LeaseGrantRequest.getDefaultInstance(), LeaseGrant::new);
        add("LeaseRevoke", LeaseRevokeRequest.getDefaultInstance(), LeaseRevoke::new);
        add(method("LeaseKeepAlive", LeaseKeepAliveRequest.getDefaultInstance(), LeaseKeepAlive::new)
                .with(LeaseKeepAlive::serve));
        add("LeaseTimeToLive", LeaseTimeToLiveRequest.getDefaultInstance(), LeaseQuery.TimeToLive::new);
        add("LeaseLeases", LeaseLeasesRequest.getDefaultInstance(), LeaseQuery.Leases::new);

        add("MemberAdd", MemberAddRequest.getDefaultInstance(), ClusterChange.Add::new);
        add("MemberRemove", MemberRemoveRequest.getDefaultInstance(), ClusterChange.Remove::new);
        add("MemberUpdate", MemberUpdateRequest.getDefaultInstance(), ClusterChange.Update::new);
        add("MemberPromote", MemberPromoteRequest.getDefaultInstance(), ClusterChange.Promote::new);
        add("MemberList", MemberListRequest.getDefaultInstance(), MemberList::new);

        add("Alarm", AlarmRequest.getDefaultInstance(), RpcMethods::alarm);
        add(RpcMethod.of("Status", StatusRequest.getDefaultInstance(), StatusReport.OfMember::of));
        add("Defragment", DefragmentRequest.getDefaultInstance(), StoreScan.Defragment::new);
        add("Hash", HashRequest.getDefaultInstance(), StoreScan.Hash::new);
        add("HashKV", HashKVRequest.getDefaultInstance(), StoreScan.HashKv::new);
        add("Snapshot", SnapshotRequest.getDefaultInstance(), SnapshotDownload::new);
        add("MoveLeader", MoveLeaderRequest.getDefaultInstance(), ClusterChange.MoveLeader::new);
        add("Downgrade", DowngradeRequest.getDefaultInstance(), Downgrade::new);

        add("AuthEnable", AuthEnableRequest.getDefaultInstance(), AuthCommand.Enable::new);
        add("AuthDisable", AuthDisableRequest.getDefaultInstance(), AuthCommand.Disable::new);
        add("AuthStatus", AuthStatusRequest.getDefaultInstance(), AuthQuery.Status::new);
        add("UserAdd", AuthUserAddRequest.getDefaultInstance(), HashPassword::userAdd);
        add("UserGet", AuthUserGetRequest.getDefaultInstance(), AuthQuery.UserGet::new);
        add("UserList", AuthUserListRequest.getDefaultInstance(), AuthQuery.UserList::new);
        add("UserDelete", AuthUserDeleteRequest.getDefaultInstance(), UserCommands.Delete::new);
        add("UserChangePassword", AuthUserChangePasswordRequest.getDefaultInstance(), HashPassword::changePassword);
        add("UserGrantRole", AuthUserGrantRoleRequest.getDefaultInstance(), UserCommands.GrantRole::new);
        add("UserRevokeRole", AuthUserRevokeRoleRequest.getDefaultInstance(), UserCommands.RevokeRole::new);
        add("RoleAdd", AuthRoleAddRequest.getDefaultInstance(), RoleCommands.Add::new);
        add("RoleGet", AuthRoleGetRequest.getDefaultInstance(), AuthQuery.RoleGet::new);
        add("RoleList", AuthRoleListRequest.getDefaultInstance(), AuthQuery.RoleList::new);
        add("RoleDelete", AuthRoleDeleteRequest.getDefaultInstance(), RoleCommands.Delete::new);
        add(
                "RoleGrantPermission",
                AuthRoleGrantPermissionRequest.getDefaultInstance(),
                RoleCommands.GrantPermission::new);
        add(
                "RoleRevokePermission",
                AuthRoleRevokePermissionRequest.getDefaultInstance(),
                RoleCommands.RevokePermission::new);

        add("Lock", LockRequest.getDefaultInstance(), QueueChange.Lock::new);
        add("Unlock", UnlockRequest.getDefaultInstance(), QueueChange.Unlock::new);
        add("Campaign", CampaignRequest.getDefaultInstance(), QueueChange.Campaign::new);
        add("Proclaim", ProclaimRequest.getDefaultInstance(), QueueChange.Proclaim::new);
        add("Resign", ResignRequest.getDefaultInstance(), QueueChange.Resign::new);
        add("Leader", LeaderRequest.getDefaultInstance(), request -> new ElectionLeader(request, true));
        add("Observe", LeaderRequest.getDefaultInstance(), Observe::new);

        add(RpcMethod.of(
                "Usage",
                UsageRequest.getDefaultInstance(),
                (request, caller) -> new Usage(request, caller.deadlineNanos())));
        add(
                "MembershipSet",
                MembershipSetRequest.getDefaultInstance(),
                request -> new ManagedCommands.Configure(request, 0));
        add("MemberDrain", MemberDrainRequest.getDefaultInstance(), request -> new ManagedCommands.Drain(request, 0));
        add(
                "TransferLeadership",
                TransferLeadershipRequest.getDefaultInstance(),
                ClusterChange.TransferLeadership::new);
        add("QuotaSet", QuotaSetRequest.getDefaultInstance(), QuotaSet::new);
        add("QuotaList", QuotaListRequest.getDefaultInstance(), QuotaList::new);
        add("RevisionAt", RevisionAtRequest.getDefaultInstance(), RevisionAt::new);
        add("Changes", ChangesRequest.getDefaultInstance(), Changes::new);
        add(
                "Undo",
                UndoRequest.getDefaultInstance(),
                undo -> undo.getDryRun() ? new UndoPreview(undo) : new Undo(undo));
        add("Search", SearchRequest.getDefaultInstance(), Search::new);
        add("Decode", DecodeRequest.getDefaultInstance(), Decode::new);
        add("LeaseList", LeaseListRequest.getDefaultInstance(), LeaseList::new);
        add("StatusAuthenticate", StatusAuthenticateRequest.getDefaultInstance(), StatusAuthenticate::new);
        add("Diagnose", DiagnoseRequest.getDefaultInstance(), Diagnose::new);
        add("ClientActivity", ClientActivityRequest.getDefaultInstance(), ClientActivity::new);
        add("ReadLog", ReadLogRequest.getDefaultInstance(), ReadLog::new);
        add("ClusterStatus", ClusterStatusRequest.getDefaultInstance(), StatusReport.OfCluster::new);
    }

    private RpcMethods() {}

    /** Returns all methods, ordered by service. */
    public static List<RpcMethod<?>> all() {
        return SERVICES.values().stream()
                .flatMap(service -> service.values().stream())
                .toList();
    }

    /** Returns the methods of a service, such as {@code etcdserverpb.KV}, by name; empty if there is no such service. */
    public static Map<String, RpcMethod<?>> of(String service) {
        return Collections.unmodifiableMap(SERVICES.getOrDefault(service, Map.of()));
    }

    private static Operation put(PutRequest request, Caller caller) {
        return new Put(request, caller.putMetadata().parse());
    }

    private static Operation txn(TxnRequest request, Caller caller) {
        return ReadOnlyTxn.accepts(request)
                ? new ReadOnlyTxn(request)
                : new Txn(request, caller.putMetadata().parse());
    }

    private static Operation alarm(AlarmRequest request) {
        return request.getAction() == AlarmRequest.AlarmAction.GET ? new AlarmList(request) : new AlarmChange(request);
    }

    private static <Q extends Message> RpcMethod<Q> method(String name, Q prototype, Function<Q, Operation> operation) {
        return RpcMethod.of(name, prototype, (request, caller) -> operation.apply(request));
    }

    private static <Q extends Message> RpcMethod<Q> add(String name, Q prototype, Function<Q, Operation> operation) {
        return add(method(name, prototype, operation));
    }

    private static <Q extends Message> RpcMethod<Q> add(RpcMethod<Q> method) {
        SERVICES.computeIfAbsent(method.descriptor().getService().getFullName(), name -> new LinkedHashMap<>())
                .put(method.descriptor().getName(), method);
        return method;
    }
}
