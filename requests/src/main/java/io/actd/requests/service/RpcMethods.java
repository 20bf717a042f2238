package io.actd.requests.service;

import com.google.common.collect.Iterables;
import com.google.protobuf.Message;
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
import io.actd.protocol.extension.TransferLeadershipRequest;
import io.actd.protocol.lock.LockRequest;
import io.actd.protocol.lock.UnlockRequest;
import io.actd.requests.Caller;
import io.actd.requests.RpcMethod;
import io.actd.requests.auth.Authenticate;
import io.actd.requests.auth.HashPassword;
import io.actd.requests.cluster.ClusterChange;
import io.actd.requests.cluster.Downgrade;
import io.actd.requests.cluster.StatusReport;
import io.actd.requests.kv.RangeStream;
import io.actd.requests.kv.WatchKeys;
import io.actd.requests.lease.LeaseKeepAlive;
import io.actd.requests.lease.LeaseQuery;
import io.actd.requests.lock.ElectionLeader;
import io.actd.requests.lock.Observe;
import io.actd.requests.lock.QueueChange;
import io.actd.requests.maintenance.PhysicalCompact;
import io.actd.requests.maintenance.SnapshotDownload;
import io.actd.requests.maintenance.StoreScan;
import io.actd.statemachine.alarm.AlarmChange;
import io.actd.statemachine.alarm.AlarmList;
import io.actd.statemachine.auth.AuthCommand;
import io.actd.statemachine.auth.AuthQuery;
import io.actd.statemachine.auth.RoleCommands;
import io.actd.statemachine.auth.UserCommands;
import io.actd.statemachine.cluster.MemberList;
import io.actd.statemachine.kv.DeleteRange;
import io.actd.statemachine.kv.Put;
import io.actd.statemachine.kv.Range;
import io.actd.statemachine.kv.ReadOnlyTxn;
import io.actd.statemachine.kv.Txn;
import io.actd.statemachine.lease.LeaseGrant;
import io.actd.statemachine.lease.LeaseRevoke;
import io.actd.statemachine.operation.Operation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The API of a member: the operation of each method. The core's methods are listed here, and extensions add theirs. */
public final class RpcMethods {
    private static final List<RpcMethod<?>> CORE = new ArrayList<>();

    public static final RpcMethod<RangeRequest> RANGE = add("Range", RangeRequest.getDefaultInstance(), Range::new);
    public static final RpcMethod<RangeRequest> RANGE_STREAM =
            add("RangeStream", RangeRequest.getDefaultInstance(), RangeStream::new);
    public static final RpcMethod<PutRequest> PUT =
            add(RpcMethod.forCaller("Put", PutRequest.getDefaultInstance(), RpcMethods::put));
    public static final RpcMethod<DeleteRangeRequest> DELETE_RANGE =
            add("DeleteRange", DeleteRangeRequest.getDefaultInstance(), DeleteRange::new);
    public static final RpcMethod<TxnRequest> TXN =
            add(RpcMethod.forCaller("Txn", TxnRequest.getDefaultInstance(), RpcMethods::txn));
    public static final RpcMethod<WatchRequest> WATCH =
            add(RpcMethod.of("Watch", WatchRequest.getDefaultInstance(), WatchKeys::new)
                    .with(WatchKeys::serve));
    public static final RpcMethod<AuthenticateRequest> AUTHENTICATE =
            add("Authenticate", AuthenticateRequest.getDefaultInstance(), Authenticate::new);

    static {
        add("Compact", CompactionRequest.getDefaultInstance(), PhysicalCompact::of);

        add("LeaseGrant", LeaseGrantRequest.getDefaultInstance(), LeaseGrant::new);
        add("LeaseRevoke", LeaseRevokeRequest.getDefaultInstance(), LeaseRevoke::new);
        add(RpcMethod.of("LeaseKeepAlive", LeaseKeepAliveRequest.getDefaultInstance(), LeaseKeepAlive::new)
                .with(LeaseKeepAlive::serve));
        add("LeaseTimeToLive", LeaseTimeToLiveRequest.getDefaultInstance(), LeaseQuery.TimeToLive::new);
        add("LeaseLeases", LeaseLeasesRequest.getDefaultInstance(), LeaseQuery.Leases::new);

        add("MemberAdd", MemberAddRequest.getDefaultInstance(), ClusterChange.Add::new);
        add("MemberRemove", MemberRemoveRequest.getDefaultInstance(), ClusterChange.Remove::new);
        add("MemberUpdate", MemberUpdateRequest.getDefaultInstance(), ClusterChange.Update::new);
        add("MemberPromote", MemberPromoteRequest.getDefaultInstance(), ClusterChange.Promote::new);
        add("MemberList", MemberListRequest.getDefaultInstance(), MemberList::new);

        add("Alarm", AlarmRequest.getDefaultInstance(), RpcMethods::alarm);
        add(RpcMethod.forCaller("Status", StatusRequest.getDefaultInstance(), StatusReport.OfMember::of));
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

        add(
                "TransferLeadership",
                TransferLeadershipRequest.getDefaultInstance(),
                ClusterChange.TransferLeadership::new);
    }

    /** The methods by their names, by the full names of their services. */
    private final Map<String, Map<String, RpcMethod<?>>> services = new LinkedHashMap<>();

    private RpcMethods() {}

    /** Returns the methods of the core together with those of the extensions, which may replace methods of the core. */
    public static RpcMethods with(List<RpcMethod<?>> ofExtensions) {
        var methods = new RpcMethods();
        for (var method : Iterables.concat(CORE, ofExtensions)) {
            var name = method.descriptor();
            var service =
                    methods.services.computeIfAbsent(name.getService().getFullName(), absent -> new LinkedHashMap<>());
            var replaced = service.put(name.getName(), method);
            if (replaced != null && !CORE.contains(replaced))
                throw new IllegalArgumentException(name.getFullName() + " is served twice");
        }
        return methods;
    }

    /** Returns all methods, ordered by service. */
    public List<RpcMethod<?>> all() {
        return services.values().stream()
                .flatMap(service -> service.values().stream())
                .toList();
    }

    /** Returns the methods of a service, such as {@code etcdserverpb.KV}, by name; empty if there is no such service. */
    public Map<String, RpcMethod<?>> of(String service) {
        return Collections.unmodifiableMap(services.getOrDefault(service, Map.of()));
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

    private static <Q extends Message> RpcMethod<Q> add(String name, Q prototype, Function<Q, Operation> operation) {
        return add(RpcMethod.of(name, prototype, operation));
    }

    private static <Q extends Message> RpcMethod<Q> add(RpcMethod<Q> method) {
        CORE.add(method);
        return method;
    }
}
