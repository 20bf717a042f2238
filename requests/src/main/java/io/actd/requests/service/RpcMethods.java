package io.actd.requests.service;

import com.google.common.collect.Iterables;
import com.google.protobuf.Message;
import io.actd.protocol.api.AlarmRequest;
import io.actd.protocol.api.AuthGrpc;
import io.actd.protocol.api.AuthenticateRequest;
import io.actd.protocol.api.ClusterGrpc;
import io.actd.protocol.api.DeleteRangeRequest;
import io.actd.protocol.api.KVGrpc;
import io.actd.protocol.api.LeaseGrpc;
import io.actd.protocol.api.MaintenanceGrpc;
import io.actd.protocol.api.PutRequest;
import io.actd.protocol.api.RangeRequest;
import io.actd.protocol.api.StatusRequest;
import io.actd.protocol.api.TxnRequest;
import io.actd.protocol.api.WatchGrpc;
import io.actd.protocol.api.WatchRequest;
import io.actd.protocol.election.ElectionGrpc;
import io.actd.protocol.extension.ExtensionGrpc;
import io.actd.protocol.lock.LockGrpc;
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
import io.grpc.MethodDescriptor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** The API of a member: the operation of each method. The core's methods are listed here, and extensions add theirs. */
public final class RpcMethods {
    private static final List<RpcMethod<?>> CORE = new ArrayList<>();

    public static final RpcMethod<RangeRequest> RANGE = add(KVGrpc.getRangeMethod(), Range::new);
    public static final RpcMethod<RangeRequest> RANGE_STREAM = add(KVGrpc.getRangeStreamMethod(), RangeStream::new);
    public static final RpcMethod<PutRequest> PUT = add(RpcMethod.forCaller(KVGrpc.getPutMethod(), RpcMethods::put));
    public static final RpcMethod<DeleteRangeRequest> DELETE_RANGE =
            add(KVGrpc.getDeleteRangeMethod(), DeleteRange::new);
    public static final RpcMethod<TxnRequest> TXN = add(RpcMethod.forCaller(KVGrpc.getTxnMethod(), RpcMethods::txn));
    public static final RpcMethod<WatchRequest> WATCH =
            add(RpcMethod.of(WatchGrpc.getWatchMethod(), WatchKeys::new).with(WatchKeys::serve));
    public static final RpcMethod<AuthenticateRequest> AUTHENTICATE =
            add(AuthGrpc.getAuthenticateMethod(), Authenticate::new);

    static {
        add(KVGrpc.getCompactMethod(), PhysicalCompact::of);

        add(LeaseGrpc.getLeaseGrantMethod(), LeaseGrant::new);
        add(LeaseGrpc.getLeaseRevokeMethod(), LeaseRevoke::new);
        add(RpcMethod.of(LeaseGrpc.getLeaseKeepAliveMethod(), LeaseKeepAlive::new)
                .with(LeaseKeepAlive::serve));
        add(LeaseGrpc.getLeaseTimeToLiveMethod(), LeaseQuery.TimeToLive::new);
        add(LeaseGrpc.getLeaseLeasesMethod(), LeaseQuery.Leases::new);

        add(ClusterGrpc.getMemberAddMethod(), ClusterChange.Add::new);
        add(ClusterGrpc.getMemberRemoveMethod(), ClusterChange.Remove::new);
        add(ClusterGrpc.getMemberUpdateMethod(), ClusterChange.Update::new);
        add(ClusterGrpc.getMemberPromoteMethod(), ClusterChange.Promote::new);
        add(ClusterGrpc.getMemberListMethod(), MemberList::new);

        add(MaintenanceGrpc.getAlarmMethod(), RpcMethods::alarm);
        add(RpcMethod.forCaller(MaintenanceGrpc.getStatusMethod(), RpcMethods::status));
        add(MaintenanceGrpc.getDefragmentMethod(), StoreScan.Defragment::new);
        add(MaintenanceGrpc.getHashMethod(), StoreScan.Hash::new);
        add(MaintenanceGrpc.getHashKVMethod(), StoreScan.HashKv::new);
        add(MaintenanceGrpc.getSnapshotMethod(), SnapshotDownload::new);
        add(MaintenanceGrpc.getMoveLeaderMethod(), ClusterChange.MoveLeader::new);
        add(MaintenanceGrpc.getDowngradeMethod(), Downgrade::new);

        add(AuthGrpc.getAuthEnableMethod(), AuthCommand.Enable::new);
        add(AuthGrpc.getAuthDisableMethod(), AuthCommand.Disable::new);
        add(AuthGrpc.getAuthStatusMethod(), AuthQuery.Status::new);
        add(AuthGrpc.getUserAddMethod(), HashPassword::userAdd);
        add(AuthGrpc.getUserGetMethod(), AuthQuery.UserGet::new);
        add(AuthGrpc.getUserListMethod(), AuthQuery.UserList::new);
        add(AuthGrpc.getUserDeleteMethod(), UserCommands.Delete::new);
        add(AuthGrpc.getUserChangePasswordMethod(), HashPassword::changePassword);
        add(AuthGrpc.getUserGrantRoleMethod(), UserCommands.GrantRole::new);
        add(AuthGrpc.getUserRevokeRoleMethod(), UserCommands.RevokeRole::new);
        add(AuthGrpc.getRoleAddMethod(), RoleCommands.Add::new);
        add(AuthGrpc.getRoleGetMethod(), AuthQuery.RoleGet::new);
        add(AuthGrpc.getRoleListMethod(), AuthQuery.RoleList::new);
        add(AuthGrpc.getRoleDeleteMethod(), RoleCommands.Delete::new);
        add(AuthGrpc.getRoleGrantPermissionMethod(), RoleCommands.GrantPermission::new);
        add(AuthGrpc.getRoleRevokePermissionMethod(), RoleCommands.RevokePermission::new);

        add(LockGrpc.getLockMethod(), QueueChange.Lock::new);
        add(LockGrpc.getUnlockMethod(), QueueChange.Unlock::new);
        add(ElectionGrpc.getCampaignMethod(), QueueChange.Campaign::new);
        add(ElectionGrpc.getProclaimMethod(), QueueChange.Proclaim::new);
        add(ElectionGrpc.getResignMethod(), QueueChange.Resign::new);
        add(ElectionGrpc.getLeaderMethod(), request -> new ElectionLeader(request, true));
        add(ElectionGrpc.getObserveMethod(), Observe::new);

        add(ExtensionGrpc.getTransferLeadershipMethod(), ClusterChange.TransferLeadership::new);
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

    private static Operation status(StatusRequest request, Caller caller) {
        return new StatusReport(request, caller.requestId() != null);
    }

    private static Operation alarm(AlarmRequest request) {
        return request.getAction() == AlarmRequest.AlarmAction.GET ? new AlarmList(request) : new AlarmChange(request);
    }

    private static <Q extends Message> RpcMethod<Q> add(
            MethodDescriptor<Q, ?> method, Function<Q, Operation> operation) {
        return add(RpcMethod.of(method, operation));
    }

    private static <Q extends Message> RpcMethod<Q> add(RpcMethod<Q> method) {
        CORE.add(method);
        return method;
    }
}
