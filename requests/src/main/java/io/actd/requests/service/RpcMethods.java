package io.actd.requests.service;

import com.google.common.collect.Iterables;
import com.google.protobuf.Message;
import io.actd.protocol.ExtensionApi;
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
import io.actd.requests.auth.EnableAuth;
import io.actd.requests.auth.GrantUnknownPermission;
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

/**
 * The API of a member: the operation of each method, and its paths in the JSON gateway (spec wire.md §1). The core's
 * methods are listed here, and extensions add theirs.
 */
@ExtensionApi
public final class RpcMethods {
    private static final List<RpcMethod<?>> CORE = new ArrayList<>();

    public static final RpcMethod<RangeRequest> RANGE = add(KVGrpc.getRangeMethod(), Range::new, "/v3/kv/range");
    public static final RpcMethod<RangeRequest> RANGE_STREAM = add(KVGrpc.getRangeStreamMethod(), RangeStream::new);
    public static final RpcMethod<PutRequest> PUT =
            add(RpcMethod.forCaller(KVGrpc.getPutMethod(), RpcMethods::put), "/v3/kv/put");
    public static final RpcMethod<DeleteRangeRequest> DELETE_RANGE =
            add(KVGrpc.getDeleteRangeMethod(), DeleteRange::new, "/v3/kv/deleterange");
    public static final RpcMethod<TxnRequest> TXN =
            add(RpcMethod.forCaller(KVGrpc.getTxnMethod(), RpcMethods::txn), "/v3/kv/txn");
    public static final RpcMethod<WatchRequest> WATCH =
            add(RpcMethod.of(WatchGrpc.getWatchMethod(), WatchKeys::new).with(WatchKeys::serve), "/v3/watch");
    public static final RpcMethod<AuthenticateRequest> AUTHENTICATE =
            add(AuthGrpc.getAuthenticateMethod(), Authenticate::new, "/v3/auth/authenticate");

    static {
        add(KVGrpc.getCompactMethod(), PhysicalCompact::of, "/v3/kv/compaction");

        add(LeaseGrpc.getLeaseGrantMethod(), LeaseGrant::new, "/v3/lease/grant");
        add(LeaseGrpc.getLeaseRevokeMethod(), LeaseRevoke::new, "/v3/lease/revoke", "/v3/kv/lease/revoke");
        add(
                RpcMethod.of(LeaseGrpc.getLeaseKeepAliveMethod(), LeaseKeepAlive::new)
                        .with(LeaseKeepAlive::serve),
                "/v3/lease/keepalive");
        add(
                LeaseGrpc.getLeaseTimeToLiveMethod(),
                LeaseQuery.TimeToLive::new,
                "/v3/lease/timetolive",
                "/v3/kv/lease/timetolive");
        add(LeaseGrpc.getLeaseLeasesMethod(), LeaseQuery.Leases::new, "/v3/lease/leases", "/v3/kv/lease/leases");

        add(ClusterGrpc.getMemberAddMethod(), ClusterChange.Add::new, "/v3/cluster/member/add");
        add(ClusterGrpc.getMemberRemoveMethod(), ClusterChange.Remove::new, "/v3/cluster/member/remove");
        add(ClusterGrpc.getMemberUpdateMethod(), ClusterChange.Update::new, "/v3/cluster/member/update");
        add(ClusterGrpc.getMemberPromoteMethod(), ClusterChange.Promote::new, "/v3/cluster/member/promote");
        add(ClusterGrpc.getMemberListMethod(), MemberList::new, "/v3/cluster/member/list");

        add(MaintenanceGrpc.getAlarmMethod(), RpcMethods::alarm, "/v3/maintenance/alarm");
        add(RpcMethod.forCaller(MaintenanceGrpc.getStatusMethod(), RpcMethods::status), "/v3/maintenance/status");
        add(MaintenanceGrpc.getDefragmentMethod(), StoreScan.Defragment::new, "/v3/maintenance/defragment");
        add(MaintenanceGrpc.getHashMethod(), StoreScan.Hash::new, "/v3/maintenance/hash");
        add(MaintenanceGrpc.getHashKVMethod(), StoreScan.HashKv::new, "/v3/maintenance/hashkv");
        add(MaintenanceGrpc.getSnapshotMethod(), SnapshotDownload::new, "/v3/maintenance/snapshot");
        add(
                MaintenanceGrpc.getMoveLeaderMethod(),
                ClusterChange.MoveLeader::new,
                "/v3/maintenance/transfer-leadership");
        add(MaintenanceGrpc.getDowngradeMethod(), Downgrade::new, "/v3/maintenance/downgrade");

        add(AuthGrpc.getAuthEnableMethod(), EnableAuth::new, "/v3/auth/enable");
        add(AuthGrpc.getAuthDisableMethod(), AuthCommand.Disable::new, "/v3/auth/disable");
        add(AuthGrpc.getAuthStatusMethod(), AuthQuery.Status::new, "/v3/auth/status");
        add(AuthGrpc.getUserAddMethod(), HashPassword::userAdd, "/v3/auth/user/add");
        add(AuthGrpc.getUserGetMethod(), AuthQuery.UserGet::new, "/v3/auth/user/get");
        add(AuthGrpc.getUserListMethod(), AuthQuery.UserList::new, "/v3/auth/user/list");
        add(AuthGrpc.getUserDeleteMethod(), UserCommands.Delete::new, "/v3/auth/user/delete");
        add(AuthGrpc.getUserChangePasswordMethod(), HashPassword::changePassword, "/v3/auth/user/changepw");
        add(AuthGrpc.getUserGrantRoleMethod(), UserCommands.GrantRole::new, "/v3/auth/user/grant");
        add(AuthGrpc.getUserRevokeRoleMethod(), UserCommands.RevokeRole::new, "/v3/auth/user/revoke");
        add(AuthGrpc.getRoleAddMethod(), RoleCommands.Add::new, "/v3/auth/role/add");
        add(AuthGrpc.getRoleGetMethod(), AuthQuery.RoleGet::new, "/v3/auth/role/get");
        add(AuthGrpc.getRoleListMethod(), AuthQuery.RoleList::new, "/v3/auth/role/list");
        add(AuthGrpc.getRoleDeleteMethod(), RoleCommands.Delete::new, "/v3/auth/role/delete");
        add(AuthGrpc.getRoleGrantPermissionMethod(), GrantUnknownPermission::of, "/v3/auth/role/grant");
        add(AuthGrpc.getRoleRevokePermissionMethod(), RoleCommands.RevokePermission::new, "/v3/auth/role/revoke");

        add(LockGrpc.getLockMethod(), QueueChange.Lock::new, "/v3/lock/lock");
        add(LockGrpc.getUnlockMethod(), QueueChange.Unlock::new, "/v3/lock/unlock");
        add(ElectionGrpc.getCampaignMethod(), QueueChange.Campaign::new, "/v3/election/campaign");
        add(ElectionGrpc.getProclaimMethod(), QueueChange.Proclaim::new, "/v3/election/proclaim");
        add(ElectionGrpc.getResignMethod(), QueueChange.Resign::new, "/v3/election/resign");
        add(ElectionGrpc.getLeaderMethod(), request -> new ElectionLeader(request, true), "/v3/election/leader");
        add(ElectionGrpc.getObserveMethod(), Observe::new, "/v3/election/observe");

        add(
                ExtensionGrpc.getTransferLeadershipMethod(),
                ClusterChange.TransferLeadership::new,
                "/v3/actd/transfer-leadership");
    }

    /** The methods by their names, by the full names of their services. */
    private final Map<String, Map<String, RpcMethod<?>>> services = new LinkedHashMap<>();

    private final Map<String, RpcMethod<?>> byJsonPath = new LinkedHashMap<>();

    private RpcMethods() {}

    /**
     * Returns the methods of the core together with those of the extensions, which may replace core methods at their
     * paths.
     *
     * @throws IllegalArgumentException if two extensions serve the same method
     */
    public static RpcMethods with(List<RpcMethod<?>> ofExtensions) {
        var methods = new RpcMethods();
        for (var method : Iterables.concat(CORE, ofExtensions)) {
            var name = method.descriptor();
            var service =
                    methods.services.computeIfAbsent(name.getService().getFullName(), absent -> new LinkedHashMap<>());
            var replaced = service.put(name.getName(), method);
            if (replaced != null && !CORE.contains(replaced)) {
                throw new IllegalArgumentException(name.getFullName() + " is served twice");
            }
            var paths = replaced == null ? method.jsonPaths() : replaced.jsonPaths();
            for (var path : paths) methods.byJsonPath.put(path, method);
        }
        return methods;
    }

    /** Returns all methods, ordered by service. */
    public List<RpcMethod<?>> all() {
        return services.values().stream()
                .flatMap(service -> service.values().stream())
                .toList();
    }

    /**
     * Returns the methods of a service, such as {@code etcdserverpb.KV}, by name; empty if there is no such service.
     */
    public Map<String, RpcMethod<?>> of(String service) {
        return Collections.unmodifiableMap(services.getOrDefault(service, Map.of()));
    }

    /** Returns the methods of the JSON gateway by their paths, such as {@code /v3/kv/range}. */
    public Map<String, RpcMethod<?>> byJsonPath() {
        return Collections.unmodifiableMap(byJsonPath);
    }

    /**
     * Returns the operation with which the core serves a request that the member makes itself.
     *
     * @param method such as {@code AuthGrpc.getUserAddMethod()}
     * @throws java.util.NoSuchElementException if the core does not have that method
     */
    public static <Q extends Message> Operation operationOf(MethodDescriptor<Q, ?> method, Q request) {
        var path = "/" + method.getFullMethodName();
        return CORE.stream()
                .filter(each -> each.grpcPath().equals(path))
                .findFirst()
                .orElseThrow()
                .operationOf(request, Caller.MEMBER);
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
            MethodDescriptor<Q, ?> method, Function<Q, Operation> operation, String... jsonPaths) {
        return add(RpcMethod.of(method, operation), jsonPaths);
    }

    private static <Q extends Message> RpcMethod<Q> add(RpcMethod<Q> method, String... jsonPaths) {
        var served = method.at(jsonPaths);
        CORE.add(served);
        return served;
    }
}
